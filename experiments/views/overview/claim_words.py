"""Describes a claim's measurements in words, for the terminal, reports and the course."""

from msgspec.structs import astuple

from splitbrain.chaos.words import share_words
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import UNITS, Number, Reference, VerdictIs
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.judge.claims import JudgedClaim, Kind, Measured, Word
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.broken import unmet
from splitbrain.experiments.results.overview.check_results import result_word
from splitbrain.experiments.results.overview.expectations import expression_text, share_suffix
from splitbrain.experiments.results.overview.formatting import precise_value

KINDS: dict[Kind, str] = {
    "text": "What is claimed",
    "beyond": "Further checks",
    "other-inputs": "With other assumptions",
}
BOUNDS = {">=": "{} or more", "<=": "{} or less", ">": "above {}", "<": "below {}", "==": "{}", "!=": "not {}"}
ORDINALS = ("first", "second", "third", "fourth", "fifth")


class OwnStatement(JudgedClaim, frozen=True, kw_only=True):
    """A statement judged by a custom function, because no metric covers it. `shown_by` holds the finding as text."""


def measured_text(claim: JudgedClaim) -> str:
    """The median with the range of several runs, a checker's verdict, or the finding of an `OwnStatement`."""
    if isinstance(claim, OwnStatement):
        return claim.shown_by
    if isinstance(claim.reason, str):
        return f"{values_text(claim) or 'no value'}, but {claim.reason}"
    if claim.verdict == "unjudged":
        return "no value"
    if claim.measured is not None and claim.low is not None and claim.high is not None:
        metric = expect.reference(claim.metric)
        measured = Measured(metric.name + metric.labels, claim.measured, claim.low, claim.high)
        return values_text(claim) or with_range(measured)
    expected = expect.parse(claim.shown_by).claim
    if isinstance(expected, VerdictIs):
        has_passed = expected.valid if claim.verdict == "holds" else not expected.valid
        return f"{expected.checker} {result_word(has_passed)}"
    return values_text(claim) or claim.shown_by


def values_text(claim: JudgedClaim) -> str:
    """The metrics of its expectation, as `18` or `9.1 ms (8 ms to 11 ms) against 7 ms`; empty if it names none."""
    return _joined([with_range(measured) for measured in claim.values])


def _joined(texts: list[str]) -> str:
    """Two texts are the sides of a comparison: `a against b`. Any other number of them is a list."""
    return " against ".join(texts) if len(texts) == 2 else ", ".join(texts)


def with_range(one: Measured) -> str:
    """A metric's median, followed by its range if the runs differ, and their count if some lack it."""
    metric, *fields = astuple(one)
    return OverSeeds(*fields).text(lambda value: precise_value(metric, value))


def subject_text(claim: JudgedClaim) -> str:
    """Name what was measured: the file's description, or else the metrics and variants."""
    if claim.measures or isinstance(claim, OwnStatement):
        return claim.measures
    line = expect.parse(claim.shown_by) if claim.shown_by else None
    references = dict.fromkeys(line.references) if line else (expect.reference(claim.metric),)
    titles = []
    for reference in references:
        title = title_of(reference.name + reference.labels)
        titles.append(f"{title} of {reference.variant}" if reference.variant else title)
    subject = _joined(titles) or "the history"
    return f"{subject} of {', '.join(line.variants)}" if line and line.variants else subject


def condition_text(claim: JudgedClaim) -> str:
    """The condition for a statement to hold: `within 10% of 90ms`, `1 or more`, `first <= 0.8 * second`.

    Empty for a checker's verdict, which needs no explanation.
    """
    if claim.at_least and claim.at_most:
        return claim.at_least if claim.at_least == claim.at_most else f"{claim.at_least} to {claim.at_most}"
    if claim.at_least:
        return BOUNDS[">="].format(claim.figure)
    if claim.at_most:
        return "0" if claim.at_most == "0" else BOUNDS["<="].format(claim.figure)
    if isinstance(claim, OwnStatement):
        return claim.figure
    if claim.figure:
        has_tolerance = claim.within and expect.quantity(claim.figure).value
        return f"within {share_words(claim.within)} of {claim.figure}" if has_tolerance else claim.figure
    return _condition_in(claim.shown_by)


def _condition_in(expectation: str) -> str:
    """The condition of an expectation, whose metrics are called `first`, `second` and so on."""
    line = expect.parse(expectation)
    if isinstance(line.claim, VerdictIs):
        return ""
    names = dict(zip(dict.fromkeys(line.references), ORDINALS, strict=False))

    def term_text(term: Number | Reference) -> str:
        if isinstance(term, Reference):
            return names.get(term, term.name)
        unit_size, _ = UNITS[term.unit]
        return f"{term.value / unit_size:.12g}{term.unit}"

    left, right = expression_text(line.claim.left, term_text), expression_text(line.claim.right, term_text)
    is_bound = isinstance(line.claim.left, Reference) and isinstance(line.claim.right, Number)
    text = BOUNDS[line.claim.operator].format(right) if is_bound else f"{left} {line.claim.operator} {right}"
    return text + share_suffix(line)


def notes(claim: JudgedClaim) -> list[str]:
    """The statement's inputs, and the reason that its file gives, each with its label."""
    return [f"{label}: {text}" for label, text in (("input", claim.input), ("because", claim.because)) if text]


def claim_word(verdict: Word) -> str:
    """A claim's verdict for display. Files and JSON say `unjudged`."""
    return "untested" if verdict == "unjudged" else verdict


def verdict_text(claim: JudgedClaim) -> str:
    """The verdict, its scenarios, and the declared verdict if that differs."""
    word = claim_word(claim.verdict)
    if claim.scenarios:
        word += f" under {', '.join(claim.scenarios)}"
    return word if claim.as_declared else f"{word}, not {claim_word(claim.declared)}"


def statement_text(claim: JudgedClaim) -> str:
    """The statement with its kind, for lists that don't group by kind."""
    prefixes = {"text": "", "beyond": "further check: ", "other-inputs": "other assumptions: "}
    return prefixes[claim.kind] + claim.says


def unmet_text(claim: JudgedClaim) -> str:
    """A line on a claim whose verdict is not the declared one."""
    return f'the claim "{claim.says}": {verdict_text(claim)}; measured: {measured_text(claim)}'


def unmet_lines(together: GroupJudgement) -> list[str]:
    """A line on each expectation and each claim of a whole group that is not met."""
    return [*(broken.text for broken in unmet(together.expected, {})), *map(unmet_text, together.unmet_claims)]
