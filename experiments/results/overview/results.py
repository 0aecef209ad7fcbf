"""The results with which the terminal and the pages begin: the verdict, and metrics and expectations by variant."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import chain
from typing import NamedTuple

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.short_names import short_names, short_titles, short_values
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import own_among
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.cell import Mark, Row, VariantCell
from splitbrain.experiments.results.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    PASSED,
    UNKNOWN,
    check_results,
    other_expectations,
    result_counts,
    result_word,
    worst_result,
)
from splitbrain.experiments.results.overview.error_rows import reason_rows
from splitbrain.experiments.results.overview.expectations import expectation_words, references
from splitbrain.experiments.results.overview.metric_cells import Columns
from splitbrain.experiments.results.overview.readings import (
    ANSWERED,
    DOWNTIME,
    LOST,
    MISSING,
    P50,
    P99,
    STALE,
    THROUGHPUT,
    key_metrics,
)
from splitbrain.experiments.results.overview.user_rows import detailed_rows
from splitbrain.experiments.results.store import Summary

TWO_LEADERS = "leader_overlap_ms"
MOST_NAMED = 10  # metrics that a file names
_MARKS: dict[str, Mark] = {FAILED: "bad", UNKNOWN: "unsure", PASSED: "ok"}


class Overview(NamedTuple):
    """The results of a run or a group."""

    name: str  # `raft-vs-dynamo`
    facts: str  # `simulated, 8 seeds, 30 s`
    descriptions: tuple[str, ...]  # of the files
    verdict: str  # `16 of 16 runs ok`
    ok: bool
    statistic: str  # what the cells of metrics show; empty with one run for each variant
    variants: tuple[str, ...]
    metrics: tuple[Row, ...]  # what users saw, then what the file names
    expectations: tuple[Row, ...]  # of single runs, titled in words
    reasons: tuple[Row, ...]  # the requests that were refused or failed, by reason
    named: Sequence[str]  # the metrics that the files expect, claim or define

    @property
    def title(self) -> str:
        return ": ".join(text for text in (self.name, self.facts) if text)


def overview(variants: Mapping[str, Sequence[Run]], *, total: int = 0, is_group_ok: bool = True) -> Overview:
    """The overview of some runs, given by the name of their variant.

    Args:
        total: the runs of the group, if some have no summary.
        is_group_ok: False if an expectation or a claim about the whole group is not met.
    """
    plans = [plan for runs in variants.values() for plan, _ in runs]
    summaries = [summary for runs in variants.values() for _, summary in runs]
    total = max(total, len(summaries))
    columns = columns_of(variants)
    name, facts = _heading(plans)
    user_defined = own_among(metric for summary in summaries for metric in summary.metrics)
    named = named_metrics(plans)
    return Overview(
        name=name,
        facts=facts,
        descriptions=tuple(dict.fromkeys(plan.description for plan in plans if plan.description)),
        verdict=verdict_of(summaries, total, is_group_ok=is_group_ok),
        ok=is_group_ok and sum(summary.ok for summary in summaries) == total,
        statistic=statistic_name(max(map(len, variants.values()), default=0)),
        variants=tuple(variants),
        metrics=tuple(_metric_rows(plans, columns, [*named[:MOST_NAMED], *user_defined[:MOST_NAMED]])),
        expectations=tuple(_expectation_rows(columns)),
        reasons=tuple(reason_rows(columns)),
        named=list(dict.fromkeys((*named, *user_defined))),
    )


def columns_of(variants: Mapping[str, Sequence[Run]]) -> Columns:
    """The summaries of each variant's runs."""
    return [[run.summary for run in runs] for runs in variants.values()]


def axes_of(variants: Mapping[str, Sequence[Run]]) -> dict[str, list[str]]:
    """If the variants are the points of a matrix: each setting's name -> its value in each variant. Else empty.

    If the file also has variants of its own, their names come first, under the key "".
    """
    if not all(variants.values()):
        return {}
    plans = [runs[0].plan for runs in variants.values()]
    paths = dict.fromkeys(path for plan in plans for path in plan.matrix)
    axes = {}
    for path in paths:
        axes[last_word(path)] = short_values([plan.matrix.get(path, "") for plan in plans])
    if not axes or len(axes) < len(paths):  # there is no matrix, or two of its settings end in the same word
        return {}
    if list(short_names(plans).values()) != list(variants):  # the caller has named the variants by something else
        return {}
    names = [plan.variant or "" for plan in plans]
    return {"": names, **axes} if any(names) else axes


def _heading(plans: Sequence[Plan]) -> tuple[str, str]:
    """The name and the facts of an `Overview`."""
    if not plans:
        return "no finished run", ""
    titles = set(short_titles(plans))
    name = titles.pop() if len(titles) == 1 else ", ".join(dict.fromkeys(plan.experiment for plan in plans))
    seeds = {plan.seed for plan in plans}
    durations_s = [plan.duration_ns / 1e9 for plan in plans]
    shortest, longest = f"{min(durations_s):,g} s", f"{max(durations_s):,g} s"
    duration = shortest if shortest == longest else f"{shortest} to {longest}"
    seed = f"seed {plans[0].seed}" if len(seeds) == 1 else f"{len(seeds):,} seeds"
    return name, f"{fabrics_text(plans)}, {seed}, {duration}"


def fabrics_text(plans: Iterable[Plan]) -> str:
    """Where runs ran: `simulated`, `on Ray`."""
    texts = ("simulated" if plan.fabric == SIMULATOR else f"on {FABRIC_TABLE[plan.fabric].title}" for plan in plans)
    return " and ".join(dict.fromkeys(texts))


def verdict_of(summaries: Sequence[Summary], total: int, *, is_group_ok: bool) -> str:
    """The headline of a group; of a single run, `ok` or `NOT OK`."""
    if total == len(summaries) == 1:
        return _verdict_of_one(summaries[0], is_group_ok=is_group_ok)
    return group_verdict(summaries, total, is_group_ok=is_group_ok)


def group_verdict(summaries: Sequence[Summary], total: int, *, is_group_ok: bool) -> str:
    """`14 of 16 runs ok, 1 failed, 1 unknown`."""
    ok_count = sum(summary.ok for summary in summaries)
    limits = limits_text(summaries)
    verdict = f"{ok_count} of {total} runs ok"
    if ok_count == total and not is_group_ok:
        return f"NOT OK as a group; {verdict}{limits}"
    states = Counter(map(state_word, summaries))
    unknown_count = sum(map(_is_undecided, summaries))
    if unknown_count and is_group_ok:  # the word "unknown" must not hide a failure of the group
        failed_count = states["complete"] - ok_count - unknown_count
        if failed_count:
            verdict += f", {failed_count} failed"
        verdict += f", {unknown_count} unknown"
    for state, count in states.items():
        if state != "complete":
            verdict += f", {count} {state}"
    return verdict + limits


def _verdict_of_one(summary: Summary, *, is_group_ok: bool) -> str:
    if summary.state != "complete":
        return state_word(summary)
    if is_group_ok and summary.ok:
        verdict = "ok"
    elif is_group_ok and _is_undecided(summary) and not summary.why_partial:
        verdict = "NOT OK: a check is unknown"
    else:
        verdict = "NOT OK"
    return verdict + limits_text([summary])


def state_word(summary: Summary) -> str:
    """How a run ended. A bare "failed" would read as a failed check."""
    return "failed with an error" if summary.state == "failed" else summary.state


def limits_text(summaries: Sequence[Summary]) -> str:
    """What a headline adds if some of these runs are partial: ` (clients lost at 2.0 s)`. Otherwise empty."""
    partial = [summary for summary in summaries if summary.why_partial]
    if not partial:
        return ""
    if len(summaries) == 1:
        return f" ({partial[0].why_partial})"
    causes = Counter("clients lost in" if summary.lost_clients else "stop_when ended" for summary in partial)
    return f" ({', '.join(f'{cause} {count}' for cause, count in causes.items())})"


def _is_undecided(run: Summary) -> bool:
    """Whether a complete run is not ok only because some of its checks are unknown, or it is partial."""
    if run.ok or run.state != "complete":
        return False
    reasons = [broken for broken in all_broken(run) if broken.outcome != EXPECTED_FAILURE]
    if run.why_partial:
        return all(broken.outcome == UNKNOWN for broken in reasons)
    return bool(reasons) and all(broken.outcome == UNKNOWN and broken.name in run.verdicts for broken in reasons)


def results_by_check(run: Summary) -> dict[str, str]:
    """The result of each check. A run that ended early has not passed one."""
    results = check_results(run.verdicts, run.expect, ok=run.ok)
    return {name: UNKNOWN if result == PASSED and run.state != "complete" else result for name, result, _ in results}


def named_metrics(plans: Iterable[Plan]) -> list[str]:
    """The metrics that these plans expect or claim, with their labels. Those of headline claims come first."""
    plans = list(plans)
    texts: list[str] = []
    for plan in plans:
        texts += (claim.shown_by or claim.metric for claim in plan.claims if claim.headline)
    for plan in plans:
        texts += (*plan.expect, *plan.group_expect)
        texts += (claim.shown_by or claim.metric for claim in plan.claims)
    names: list[str] = []
    for text in dict.fromkeys(texts):
        names += (metric.name + metric.labels for metric in _references(text))
    return list(dict.fromkeys(names))


def showable_metrics(plans: Iterable[Plan], names: Iterable[str]) -> list[str]:
    """Those of a run's metrics that an overview of some runs of these plans may choose, and all without labels."""
    named = set(named_metrics(plans))
    return [name for name in names if name in named or _is_standard(MetricName.parse(name))]


def _is_standard(name: MetricName) -> bool:
    """Whether a metric may be shown although no file names it: it has no labels, or is one of the rows on users."""
    if not name.labels:
        return True
    is_of_users = name.metric in (ANSWERED, DOWNTIME, THROUGHPUT, P50, P99)
    return is_of_users and all(label in ("op", "workload") for label, _ in name.labels)


def _references(text: str) -> list[expect.Reference]:
    """The metrics of an expectation, or the one metric of a claim."""
    with suppress(ValueError):
        return [expect.reference(text)]
    return references(text)


def _metric_rows(plans: Sequence[Plan], columns: Columns, named: Sequence[str]) -> list[Row]:
    """What users saw, then the metrics that the files name or define."""
    measured = [run.metrics for runs in columns for run in runs]
    losses = [name for name in key_metrics(measured) if name in (LOST, MISSING)]
    usual = [STALE, *losses]
    if any(metrics.get(TWO_LEADERS) for metrics in measured):
        usual.append(TWO_LEADERS)
    return detailed_rows(columns, usual, named, plans=plans)


def _expectation_rows(columns: Columns) -> Iterator[Row]:
    """The expectations of single runs, except those that are part of a check's result."""
    results_by_variant = [expectation_results(summaries) for summaries in columns]
    for text in dict.fromkeys(chain.from_iterable(results_by_variant)):
        cells = (_expectation_cell(results.get(text, ())) for results in results_by_variant)
        yield Row(text, expectation_words(text), tuple(cells))


def expectation_results(summaries: Iterable[Summary]) -> dict[str, list[str]]:
    """For each expectation that is not part of a check's result, its result in each run that has it."""
    results: dict[str, list[str]] = {}
    for summary in summaries:
        holds_by_text = {line.text: line.holds for line in other_expectations(summary.verdicts, summary.expect)}
        for text, holds in holds_by_text.items():  # a file may repeat a line
            results.setdefault(text, []).append(result_word(holds))
    return results


def _expectation_cell(results: Sequence[str]) -> VariantCell:
    if not results:
        return VariantCell("")
    return VariantCell(", ".join(result_counts(results)), mark=_MARKS[worst_result(results)])
