"""The decision of `compare --fail-on`, with its reason."""

from collections.abc import Sequence
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import unjudged_changes
from splitbrain.experiments.compare.answer.main_findings import worth_a_clause
from splitbrain.experiments.compare.answer.more_seeds import Options, advised_seeds, command_for_more_seeds
from splitbrain.experiments.compare.answer.outcome import SideVerdict, verdicts_of
from splitbrain.experiments.compare.comparison import CHANGES, Comparison
from splitbrain.experiments.compare.sides.pairing import shared_runs
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.lists import listed

FAIL_ON = ("worse", "change", "undecided")


class Gate(NamedTuple):
    """Whether a comparison passes.

    By default an undecided one does if only noise leaves it open, since equal systems are often undecided too. It does
    not if it could not have failed: if the seeds are too few for any test, or something was not compared.
    """

    outcome: Literal["passed", "undecided", "failed"]
    reason: str
    cause: tuple[str, Finding] | None = None  # a side's letter, and the finding that the reason quotes
    command: str = ""  # for more seeds, if too few leave it undecided
    fails_if_undecided: bool = False

    def __str__(self) -> str:
        consequence = ", so it fails" if self.outcome == "undecided" and not self.ok else ""
        return f"gate {self.outcome}{consequence}: {self.reason}"

    @property
    def ok(self) -> bool:
        """Whether the command exits with 0."""
        return self.outcome == "passed" or (self.outcome == "undecided" and not self.fails_if_undecided)

    def to_json(self) -> dict[str, str | bool]:
        return {"outcome": self.outcome, "reason": self.reason, "ok": self.ok, "command": self.command}


def gate_of(comparison: Comparison, fail_on: str, options: Options | None = None) -> Gate:
    """Decide a comparison by the confirmed findings of its verdicts.

    Args:
        fail_on: one of FAIL_ON. "undecided" judges as "worse" does, and is ok only with a pass.
        options: the user's other options, which the command for more seeds repeats.

    Raises: BadRequest if two sides share a run, or the baseline has several designs that the others don't match.
    """
    if shared := shared_runs(comparison.sides):
        raise BadRequest(
            f"two sides have runs in common ({some(shared)}), and a gate can't judge a run against itself; "
            "run the candidate, and name it apart from the baseline"
        )
    if baseline := comparison.split_baseline:
        raise BadRequest(
            f"the baseline {baseline} has several designs that the other runs don't match, and a gate needs one; "
            "run both designs with the same variants and matrix, name one design as the baseline, or add --pool"
        )
    lacks_evidence = any(verdict.lacks_evidence for verdict in verdicts_of(comparison))
    gate = _decided(comparison, fail_on, options or Options())
    return gate._replace(fails_if_undecided=lacks_evidence or fail_on == "undecided")


def _decided(comparison: Comparison, fail_on: str, options: Options) -> Gate:
    """A gate fails on a confirmed finding or on lost runs. Otherwise it passes, unless something is left open.

    That is whatever was not compared, too few seeds, a finding that is only possible, or an interval that leaves room
    for one.
    """
    failing_words = CHANGES if fail_on == "change" else ("worse",)
    verb = "changed" if fail_on == "change" else "got worse"
    verdicts = verdicts_of(comparison)
    if failure := _failure(verdicts, failing_words, verb):
        return failure
    if comparison.lost:
        return Gate("failed", "runs are missing")

    reasons = list(dict.fromkeys(gap for verdict in verdicts for gap in verdict.not_compared))
    open_titles: list[str] = []
    for verdict in verdicts:
        open_titles += [finding.title for finding in verdict.possible if finding.word in failing_words]
    if not reasons:  # if something was not compared, that remedy comes before more seeds for a merely wide interval
        for verdict in verdicts:
            may_have_changed = [question.title for question in verdict.undecided]
            open_titles += may_have_changed if fail_on == "change" else verdict.may_be_worse
    command = ""
    if open_titles or any(verdict.has_too_few_seeds for verdict in verdicts):
        whether = f"whether {listed(list(dict.fromkeys(open_titles)) or ['anything'])} {verb}"
        reasons.append(
            f"too few runs to decide {whether}; run each design with the same {advised_seeds(comparison)} seeds"
        )
        command = command_for_more_seeds(comparison, fail_on, options)
    return Gate("undecided", ". Also, ".join(reasons), command=command) if reasons else _pass(comparison, verb)


def _pass(comparison: Comparison, verb: str) -> Gate:
    """A pass, which names the changes that the gate does not judge. The reader may know that they are losses."""
    changes: list[tuple[str, Finding]] = []
    for verdict in verdicts_of(comparison):
        changes += [(verdict.of, finding) for finding in verdict.confirmed("changed")]
    for part, letter in comparison.tables:
        changes += [(letter, finding) for finding in unjudged_changes(part, letter)]
    if not changes:
        return Gate("passed", f"nothing {verb}")
    letter, first = changes[0]
    reason = f"{comparison.title(letter)} {clause(first, letter)}, which the gate allows"
    _, *other_titles = dict.fromkeys(finding.title for _, finding in changes)
    if other_titles:
        reason += f"; {listed(other_titles)} changed too"
    return Gate("passed", reason, (letter, first))


def _failure(verdicts: Sequence[SideVerdict], failing_words: Sequence[str], verb: str) -> Gate | None:
    """A failed gate that quotes the first side with such a change and names the others; None if no side has one."""
    failures = []
    for word in failing_words:
        for verdict in verdicts:
            if findings := verdict.gated(word):
                failures.append((verdict, findings))
    if not failures:
        return None
    first, findings = failures[0]
    cause = worth_a_clause(findings, first.of)[0]
    reason = f"{first.side} {clause(cause, first.of)}"
    if cause.is_unearned:
        reason += ", under unequal faults"
    _, *other_sides = dict.fromkeys(verdict.side for verdict, _ in failures)
    if other_sides:
        reason += f"; {listed(other_sides)} {verb} too"
    return Gate("failed", reason, (first.of, cause))
