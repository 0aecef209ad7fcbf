"""The few results with which the terminal and the pages begin: the verdict, the checks and some metrics by variant."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple, TypeAlias

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments import expect
from splitbrain.experiments.judge.lost_clients import loss_text
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metrics import own_among
from splitbrain.experiments.over_seeds import statistic_name
from splitbrain.experiments.overview.broken import all_broken
from splitbrain.experiments.overview.cell import NOT_CHECKED, Mark, Row, VariantCell
from splitbrain.experiments.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    PASSED,
    UNEXPECTED_PASS,
    UNKNOWN,
    check_results,
    other_expectations,
    result_word,
)
from splitbrain.experiments.overview.expectations import expectation_words
from splitbrain.experiments.overview.fault_titles import fault_titles
from splitbrain.experiments.overview.readings import (
    ANSWERED,
    DOWNTIME,
    LOST,
    MISSING,
    P50,
    P99,
    STALE,
    THROUGHPUT,
    WORST_OUTAGE,
    key_metrics,
)
from splitbrain.experiments.overview.user_rows import Columns, detailed_rows, reason_rows
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.plan.short_names import short_names, short_titles, short_values
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import Summary

Run: TypeAlias = tuple[Plan, Summary]

TWO_LEADERS = "leader_overlap_ms"
MOST_CHECKS = 3  # with more, those that always passed share a row
MOST_NAMED = 10  # metrics that a file names
_STATES: dict[str, Mark] = {
    FAILED: "bad",
    UNEXPECTED_PASS: "bad",
    UNKNOWN: "unsure",
    EXPECTED_FAILURE: "expected",
    PASSED: "ok",
}  # the worst first


class Overview(NamedTuple):
    """The results of a run or a group."""

    name: str  # `raft-vs-dynamo`
    facts: str  # `simulated, 8 seeds, 30 s`
    descriptions: tuple[str, ...]  # of the files
    verdict: str  # `16 of 16 runs ok`
    ok: bool
    statistic: str  # what the cells of metrics show; empty with one run for each variant
    variants: tuple[str, ...]
    checks: tuple[Row, ...]
    metrics: tuple[Row, ...]  # what users saw, then what the file names
    expectations: tuple[Row, ...] = ()  # of single runs, titled in words
    reasons: tuple[Row, ...] = ()  # the requests that were refused or failed, by reason
    faults: Mapping[str, str] = {}  # by label: `n1 crashed at 20 s`
    axes: Mapping[str, Sequence[str]] = {}  # if the variants are points of a matrix: their values of each setting
    named: Sequence[str] = ()  # the metrics that the files expect, claim or define

    @property
    def title(self) -> str:
        return ": ".join(filter(None, (self.name, self.facts)))

    @property
    def rows(self) -> tuple[Row, ...]:
        """All rows, in the order in which views show them."""
        return (*self.checks, *self.metrics, *self.reasons, *self.expectations)


def overview(variants: Mapping[str, Sequence[Run]], *, total: int = 0, is_group_ok: bool = True) -> Overview:
    """The overview of some runs, given by the name of their variant.

    Args:
        total: the runs of the group, if some have no summary.
        is_group_ok: False if an expectation or a claim about the whole group is not met.
    """
    runs = [run for of_variant in variants.values() for run in of_variant]
    total = max(total, len(runs))
    columns = [[summary for _, summary in of_variant] for of_variant in variants.values()]
    named = named_metrics(plan for plan, _ in runs)
    return Overview(
        *_heading([plan for plan, _ in runs]),
        descriptions=tuple(dict.fromkeys(plan.description for plan, _ in runs if plan.description)),
        verdict=verdict_of([summary for _, summary in runs], total, is_group_ok=is_group_ok),
        ok=is_group_ok and sum(summary.ok for _, summary in runs) == total,
        statistic=statistic_name(max(map(len, variants.values()), default=0)),
        variants=tuple(variants),
        checks=tuple(_check_rows(columns)),
        metrics=tuple(_metric_rows([plan for plan, _ in runs], columns)),
        expectations=tuple(_expectation_rows(columns)),
        reasons=tuple(reason_rows(columns)),
        faults=fault_titles(summary for _, summary in runs),
        axes=axes_of(variants),
        named=list(dict.fromkeys((*named, *own_among(name for _, run in runs for name in run.metrics)))),
    )


def axes_of(variants: Mapping[str, Sequence[Run]]) -> dict[str, list[str]]:
    """If the variants are the points of a matrix, their values of each setting."""
    if not all(variants.values()):
        return {}
    plans = {name: runs[0][0] for name, runs in variants.items()}
    paths = dict.fromkeys(path for plan in plans.values() for path in plan.matrix)
    axes = {last_word(path): short_values([plan.matrix.get(path, "") for plan in plans.values()]) for path in paths}
    if not 0 < len(axes) == len(paths) or list(short_names(plans.values()).values()) != list(plans):
        return {}
    names = [plan.variant or "" for plan in plans.values()]
    return {"": names} | axes if any(names) else axes


def _heading(plans: Sequence[Plan]) -> tuple[str, str]:
    if not plans:
        return "no finished run", ""
    titles = set(short_titles(plans))
    name = titles.pop() if len(titles) == 1 else ", ".join(dict.fromkeys(plan.experiment for plan in plans))
    seeds = {plan.seed for plan in plans}
    durations_ns = sorted({plan.duration_ns for plan in plans})
    duration = " to ".join(dict.fromkeys(f"{time_ns / 1e9:,g} s" for time_ns in (durations_ns[0], durations_ns[-1])))
    seed = f"seed {plans[0].seed}" if len(seeds) == 1 else f"{len(seeds):,} seeds"
    return name, f"{fabrics_text(plans)}, {seed}, {duration}"


def fabrics_text(plans: Iterable[Plan]) -> str:
    """Where runs ran: `simulated`, `on Ray`."""
    texts = ("simulated" if plan.fabric == SIMULATOR else f"on {FABRIC_TABLE[plan.fabric].title}" for plan in plans)
    return " and ".join(dict.fromkeys(texts))


def verdict_of(summaries: Sequence[Summary], total: int, *, is_group_ok: bool) -> str:
    """`16 of 16 runs ok`."""
    ok_count = sum(summary.ok for summary in summaries)
    states = Counter("fabric failed" if summary.state == "failed" else summary.state for summary in summaries)
    limits = limits_text(summaries)
    unknown = sum(map(_is_undecided, summaries)) if is_group_ok else 0  # it must not hide a failure of the group
    if total == len(summaries) == 1:
        not_ok = "NOT OK: a check is unknown" if unknown and not summaries[0].lost_clients else "NOT OK"
        return ("ok" if ok_count and is_group_ok else not_ok) + limits if states["complete"] else next(iter(states))
    early = "".join(f", {count} {state}" for state, count in states.items() if state != "complete")
    if ok_count == total and not is_group_ok:
        return f"NOT OK as a group; {ok_count} of {total} runs ok{limits}"
    failed = states["complete"] - ok_count - unknown
    others = f", {failed} failed" * bool(failed) + f", {unknown} unknown" if unknown else ""
    return f"{ok_count} of {total} runs ok{others}{early}{limits}"


def limits_text(summaries: Sequence[Summary]) -> str:
    """What a headline adds if the machines let these runs down: ` (clients lost at 2.0 s)`. Otherwise empty."""
    limits = []
    if losses := [summary.lost_clients for summary in summaries if summary.lost_clients]:
        limits.append(loss_text(losses[0]) if len(summaries) == 1 else f"clients lost in {len(losses)}")
    if any(summary.too_small for summary in summaries):
        limits.append("machine too small")
    elif any(summary.was_late for summary in summaries):
        limits.append("machine late")
    return f" ({', '.join(limits)})" if limits else ""


def _is_undecided(run: Summary) -> bool:
    """Whether a complete run is not ok only because some of its checks are unknown, or it lost clients."""
    if run.ok or run.state != "complete":
        return False
    reasons = [broken for broken in all_broken(run) if broken.outcome != EXPECTED_FAILURE]
    if run.lost_clients:
        return all(broken.outcome == UNKNOWN for broken in reasons)
    return bool(reasons) and all(broken.outcome == UNKNOWN and broken.name in run.verdicts for broken in reasons)


def _check_rows(variants: Sequence[Sequence[Summary]]) -> list[Row]:
    names = dict.fromkeys(name for runs in variants for run in runs for name in run.verdicts)
    results = [[results_by_check(run) for run in runs] for runs in variants]
    rows = [Row(name, name, tuple(_check_cell([run.get(name) for run in runs]) for runs in results)) for name in names]
    rows = [row._replace(cells=tuple(cell if cell.value else NOT_CHECKED for cell in row.cells)) for row in rows]
    first = next((row.cells for row in rows if all(cell.mark == "ok" for cell in row.cells)), None)
    others = [row for row in rows if row.cells != first]
    passed = len(rows) - len(others)
    if len(rows) <= MOST_CHECKS or first is None or passed < 2:
        return rows
    return [*others, Row("", counted(passed, "other check" if others else "check"), first)]


def results_by_check(run: Summary) -> dict[str, str]:
    """The result of each check. A run that ended early has not passed one."""
    results = check_results(run.verdicts, run.expect, ok=run.ok)
    return {name: UNKNOWN if result == PASSED and run.state != "complete" else result for name, result, _ in results}


def _check_cell(results: Sequence[str | None]) -> VariantCell:
    """A check in the runs of a variant: `passed in 8`, `failed in 3 of 8, as expected`."""
    counts = Counter(filter(None, results))
    found = [result for result in _STATES if counts[result]]
    texts = []
    for result in [result for result in found if result != PASSED] or found:
        share = f" in {counts[result]}" + (f" of {len(results)}" if counts[result] < len(results) else "")
        word, remark = (FAILED, ", as expected") if result == EXPECTED_FAILURE else (result, "")
        texts.append(word + (share if len(results) > 1 else "") + remark)
    return VariantCell(", ".join(texts), mark=_STATES[found[0]] if found else "")


def named_metrics(plans: Iterable[Plan]) -> list[str]:
    """The metrics that these plans expect or claim, with their labels. Those of headline claims come first."""
    plans = list(plans)
    texts = dict.fromkeys(claim.shown_by or claim.metric for plan in plans for claim in plan.claims if claim.headline)
    for plan in plans:
        texts |= dict.fromkeys((*plan.expect, *plan.group_expect))
        texts |= dict.fromkeys(claim.shown_by or claim.metric for claim in plan.claims)
    return list(dict.fromkeys(metric.name + metric.labels for text in texts for metric in _references(text)))


def showable_metrics(plans: Iterable[Plan], names: Iterable[str]) -> list[str]:
    """Those of a run's metrics that an overview of some runs of these plans may choose, and all without labels."""
    named = set(named_metrics(plans))
    return [
        name for name in (*names, WORST_OUTAGE) if name in (*named, WORST_OUTAGE) or _is_stock(MetricName.parse(name))
    ]


def _is_stock(name: MetricName) -> bool:
    is_of_users = name.metric in (ANSWERED, DOWNTIME, THROUGHPUT, P50, P99)
    return all(is_of_users and label in ("op", "workload") for label, _ in name.labels)


def _references(text: str) -> list[expect.Reference]:
    """The metrics of an expectation, or the one metric of a claim."""
    with suppress(ValueError):
        return [expect.reference(text)]
    with suppress(ValueError):  # written in another release's grammar
        return list(expect.parse(text).references)
    return []


def _metric_rows(plans: Sequence[Plan], columns: Columns) -> list[Row]:
    """What users saw, then the metrics that the files name or define."""
    measured = [run.metrics for runs in columns for run in runs]
    losses = [name for name in key_metrics(measured) if name in (LOST, MISSING)]
    overlap = [TWO_LEADERS] if any(run.get(TWO_LEADERS) for run in measured) else []
    own = own_among(name for run in measured for name in run)
    named = [*named_metrics(plans)[:MOST_NAMED], *own[:MOST_NAMED]]
    return detailed_rows(columns, [STALE, *losses, *overlap], named, plans=plans)


def _expectation_rows(columns: Columns) -> Iterator[Row]:
    """The expectations of single runs, except those that are part of a check's result."""
    results = [
        [{line.text: result_word(line.holds) for line in other_expectations(run.verdicts, run.expect)} for run in runs]
        for runs in columns
    ]
    for text in dict.fromkeys(text for runs in results for run in runs for text in run):
        yield Row(
            text, expectation_words(text), tuple(_check_cell([run.get(text) for run in runs]) for runs in results)
        )
