"""The lines around the tables of `run`: the heading, what went as expected, what did not pass, claims, and warnings."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import TypeAlias

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.measure.metrics import own_among
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out, clients_ran_out_in
from splitbrain.experiments.results.anomalies.anomaly import lines_of
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview import caveats
from splitbrain.experiments.results.overview.broken import all_broken, unmet, untested_in
from splitbrain.experiments.results.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    PASSED,
    UNKNOWN,
    CheckResult,
    check_results,
    worst_result,
)
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.results.overview.formatting import first_few
from splitbrain.experiments.results.overview.results import expectation_results, named_metrics
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.overview.claim_words import measured_text, verdict_text
from splitbrain.experiments.views.tables.layout import text_lines
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.fitting import COLUMNS, Lines
from splitbrain.experiments.views.terminal.run_view import GREEN, RED, YELLOW

ByVariant: TypeAlias = Mapping[str, Sequence[Run]]

MOST_FAILURES = 6
MOST_STATEMENTS = 6  # of claims
MOST_MET = 2  # expectations; if more passed, they are only counted
MOST_EXPECTED = 2  # failures that the file expects
MOST_NOTES = 4
MOST_REMARKS = 3  # several variants get one, since theirs mostly differ only in numbers
MOST_NAMES = 4  # variants with the same result


def heading(title: str, verdict: str, cases: Iterable[Sequence[Run]], width: int, *, ok: bool) -> list[Text]:
    """The title, with the verdict at the right or else below it. `cases` are as for `untested_count`."""
    result = Text(verdict, GREEN if ok else RED).append(untested_count(cases), YELLOW)
    width = min(width, COLUMNS)
    gap = width - cell_len(title) - len(result)
    if gap > 1:
        return [Text.assemble((title, "bold"), " " * gap, result)]
    return [*text_lines(title, width, "bold"), result]


def met_lines(
    runs: Sequence[Run], together: GroupJudgement, ending: Ending = NO_ENDING, *, is_full: bool = False
) -> list[str]:
    """The expectations that passed wherever they apply, unless a decision has them. Many are only counted."""
    results = expectation_results(summary for _, summary in runs)
    texts = [text for text, of_runs in results.items() if worst_result(of_runs) == PASSED]
    texts += [line.text for line in together.expected if line.holds is True]
    met = dict.fromkeys(expectation_words(text) for text in texts if text not in ending.decided_limits)
    if len(met) > MOST_MET and not is_full:
        return [f"{counted(len(met), 'expectation')} passed"]
    return [f"expect: {words}: {PASSED}" for words in met]


def as_expected_lines(variants: ByVariant, together: GroupJudgement, ending: Ending = NO_ENDING) -> Lines:
    """The met expectations, and why expected failures happened."""
    yield from met_lines(list(chain.from_iterable(variants.values())), together, ending)
    expected = _once(
        (where, _failure(run, one, is_brief=True))
        for where, run, one in _broken(variants)
        if one.outcome == EXPECTED_FAILURE
    )
    if len(expected) <= MOST_EXPECTED:  # the table has them all
        yield from (f"as expected: {text}" for text in expected)


def problem_lines(variants: ByVariant, together: GroupJudgement, ending: Ending = NO_ENDING) -> Lines:
    """The claims, why runs are not ok, and the warnings. No screen is too small for these."""
    yield from _claims(together.claims)
    yield from (line for text in _failures(variants, together, ending) for line in text.split())
    runs = list(chain.from_iterable(variants.values()))
    untested = untested_line(untested_in(runs))
    notes, remarks = _note_lines(variants, _notes), remark_lines(variants)
    shown = [*notes[:MOST_NOTES], *remarks[: MOST_REMARKS if len(variants) == 1 else 1]]
    if more := len(notes) + len(remarks) - len(shown):
        shown[-1] += f" (and {counted(more, 'more note')})"
    yield from (Text(line, style=YELLOW) for line in (untested, _ran_out(variants), *shown) if line)


def _failures(variants: ByVariant, together: GroupJudgement, ending: Ending) -> Iterator[Text]:
    """What did not pass, by its first run in each variant. Only the first failed check has its operations."""
    found = sorted(_broken(variants, ending), key=lambda one: one[2].outcome != FAILED)
    unexpected = [one for one in found if one[2].outcome != EXPECTED_FAILURE]
    texts = _once((where, _failure(run, one, is_brief=index > 0)) for index, (where, run, one) in enumerate(unexpected))
    texts += [broken.text for broken in unmet(ending.undecided(together).expected, {})]
    yield from (Text(text, style="" if together.ok else RED) for text in first_few(texts, MOST_FAILURES, "results"))


def _once(texts: Iterable[tuple[str, str]], *, unless_in: int = 0) -> list[str]:
    """Each text once, after the places that have it, unless it is in that many."""
    places: dict[str, list[str]] = {}
    for where, text in dict.fromkeys(texts):
        places.setdefault(text, []).append(where)
    return [
        text if len(where) == unless_in > 1 else _placed("; ".join(first_few(where, MOST_NAMES, "variants")), text)
        for text, where in places.items()
    ]


def _broken(variants: ByVariant, ending: Ending = NO_ENDING) -> Iterator[tuple[str, Run, CheckResult]]:
    """Each result that is not a pass, with its first run in each variant and the words that name that run.

    An unknown result comes only once, since the table says which variants have it.
    """
    found: dict[tuple[str, str, str], list[tuple[str, Run, CheckResult]]] = {}
    for variant, runs in variants.items():
        for run in runs:
            summary = run.summary.beside_harms
            results = check_results(summary.verdicts, summary.expect, ok=summary.ok)
            unknown = (check for check in results if check.outcome == UNKNOWN)
            for broken in dict.fromkeys((*all_broken(summary), *unknown)):
                if ending.has_decided(broken):
                    continue
                key = (broken.name, broken.outcome, "" if broken.outcome == UNKNOWN else variant)
                found.setdefault(key, []).append((variant, run, broken))
    for (variant, run, broken), *others in found.values():
        more = sum(variant == other for other, *_ in others)
        where = _where(variant, run, variants) + (f" and {more} more" if more else "")
        yield where, run, _without_scope(broken, run) if len(variants) > 1 else broken


def _without_scope(broken: CheckResult, run: Run) -> CheckResult:
    """An expectation without the variants before its colon, for a line that begins with the variant."""
    is_expectation = any(line.text == broken.name for line in run.summary.expect)
    return broken._replace(name=broken.name.split(":", 1)[-1].strip()) if is_expectation else broken


def _where(variant: str, run: Run, variants: ByVariant) -> str:
    """What sets a run apart from the others: `raft, seed 3`."""
    parts = [variant] if len(variants) > 1 else []
    if len(variants[variant]) > 1:
        parts.append(f"seed {run.plan.seed}")
    return ", ".join(parts)


def _placed(where: str, text: str) -> str:
    return f"{where}: {text}" if where else text


def _failure(run: Run, broken: CheckResult, *, is_brief: bool) -> str:
    if broken.name not in run.summary.verdicts:
        return "; ".join((broken.text, *caveats.caveats(broken.name, run.summary.metrics)))
    anomaly = run.summary.anomalies.get(broken.name)
    lines = lines_of(anomaly) if anomaly else [broken.text]
    return "\n".join(lines[:1] if is_brief else lines)


def _claims(claims: Sequence[JudgedClaim]) -> Iterator[Text]:
    """How many statements hold, with the measurements of those that don't, or that the file declares otherwise."""
    if claims:
        holding = sum(claim.verdict == "holds" for claim in claims)
        yield Text(f"claims: {holding} of {counted(len(claims), 'statement')} {'holds' if holding == 1 else 'hold'}")
    notable = [claim for claim in claims if claim.verdict != "holds" or not claim.as_declared]
    for claim in sorted(notable, key=lambda claim: claim.as_declared)[:MOST_STATEMENTS]:
        line = f'  "{claim.says}": {verdict_text(claim)}; measured {measured_text(claim)}'
        yield Text(line, style="" if claim.as_declared else RED)


def _ran_out(variants: ByVariant) -> str:
    measured = {name: [run.summary.metrics for run in runs] for name, runs in variants.items()}
    runs = [metrics for of_variant in measured.values() for metrics in of_variant]
    return clients_ran_out(runs[0]) if len(runs) == 1 else clients_ran_out_in(measured)


def remark_lines(variants: ByVariant) -> list[str]:
    """The remarks on what faults did, such as those that hit nothing."""
    return _note_lines(variants, _remarks)


def cluster_note_lines(variants: ByVariant) -> list[str]:
    """The notes of the runs on a Ray cluster, such as that on regions without a machine."""
    return _note_lines(variants, lambda run: _notes(run) if run.summary.machines else ())


def _note_lines(variants: ByVariant, notes_in: Callable[[Run], Iterable[str]]) -> list[str]:
    """The notes of each variant's first run that has any; those of its other runs mostly differ only in numbers."""
    notes = []
    for variant, runs in variants.items():
        if run := next((run for run in runs if any(notes_in(run))), None):
            notes += [(_where(variant, run, variants), note) for note in notes_in(run)]
    return [f"note: {text}" for text in _once(notes, unless_in=len(variants))]


def _remarks(run: Run) -> Iterator[str]:
    if effects := run.summary.effects:
        yield from (remark for remark in run.summary.remarks_beside_harms if remark != effects.recovery_note)


def _notes(run: Run) -> Iterator[str]:
    """A run's notes, and why a metric of its file has no value."""
    summary = run.summary
    yield from (short_lists(note) for note in summary.notes if note != clients_ran_out(summary.metrics))
    explained = {broken.because for broken in all_broken(summary)}
    named = (*named_metrics([run.plan]), *own_among(summary.no_value))
    for name in dict.fromkeys(name for name in named if name in summary.no_value):
        if not any(summary.no_value[name] in because for because in explained):
            yield f"no value for {name}: {summary.no_value[name]}"
