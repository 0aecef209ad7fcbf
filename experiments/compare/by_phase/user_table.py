"""A table of metrics: a row for each group of users and phase, and a column for each side."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.by_phase.groups import OBVIOUS, weighted_levels
from splitbrain.experiments.compare.by_phase.user_cells import Changes, PhaseCell, Spreads
from splitbrain.experiments.compare.by_phase.user_rows import PhaseRow, user_rows
from splitbrain.experiments.compare.by_phase.users import (
    LATENCIES,
    OF_CLOSED_LOOPS,
    OUTAGE,
    WHOLE_RUN,
    GroupMetric,
    Phase,
    group_metric_of,
    judged_phases,
)
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.sides.pairing import BASELINE, Pairs, is_closed_loop
from splitbrain.experiments.measure.metrics.phases import STEADY
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.store import StoredRun

LEAST_ANSWERED = 0.99  # a steady state with less is shown even if the sides are alike


class PhaseSection(NamedTuple):
    """One metric in one phase, for all users."""

    metric: str  # without labels
    phase: Phase | None  # or WHOLE_RUN
    rows: tuple[PhaseRow, ...]

    @property
    def in_fault(self) -> bool:
        return self.phase not in (WHOLE_RUN, STEADY)

    @property
    def when(self) -> str:
        """Such as `during crash`; empty for the whole run."""
        return "in steady state" if self.phase == STEADY else " ".join(self.phase or ())

    @property
    def cells(self) -> list[PhaseCell]:
        return [cell for row in self.rows for cell in row.cells]

    @property
    def marks(self) -> set[tuple[int, str]]:
        """The columns that have a better or worse cell, with that word."""
        marks: set[tuple[int, str]] = set()
        for row in self.rows:
            marks.update((column, cell.mark) for column, cell in enumerate(row.cells) if cell.mark)
        return marks


def user_table(part: Comparison) -> Iterator[PhaseSection]:
    """For one of `Comparison.parts`: each phase's main metric, and the others if they show a further change."""
    pairs = part.matched.values()
    runs = [run for pair in pairs for run in pair.a] + [run for pair in pairs for run in pair.b]
    has_closed_loop = any(map(is_closed_loop, runs))
    spreads = _spreads_by_section(part.matched, runs)
    changes = {(row.name, row.of): row for row in (*part.shown, *part.groups)}
    letters = [side.letter for side in part.sides]
    phases = judged_phases(phase for _, phase in spreads)

    for phase in phases:
        metrics = _metrics_of_phase(phase, has_closed_loop=has_closed_loop)
        shown_marks: set[tuple[int, str]] = set()
        for metric in metrics:
            if (metric, phase) not in spreads:
                continue
            section = PhaseSection(metric, phase, user_rows(metric, spreads[metric, phase], letters, changes))
            has_new_mark = not section.marks <= shown_marks
            shows_further_change = has_new_mark and (not section.in_fault or _exceeds_steady(section, changes))
            is_main = metric == metrics[0]
            if is_main or shows_further_change or _is_unanswered(section):
                shown_marks |= section.marks
                repeats_whole_run = len(phases) == 1 and len(section.rows) == 1
                if not repeats_whole_run:
                    yield section


def _metrics_of_phase(phase: Phase | None, *, has_closed_loop: bool) -> tuple[str, ...]:
    """The metrics of a phase, the main one first."""
    if phase in (WHOLE_RUN, STEADY):
        if has_closed_loop:
            return "latency_p50_ms", "throughput_ops_s", "uptime", "latency_p99_ms"
        return "latency_p50_ms", "availability", "latency_p99_ms"
    if has_closed_loop:
        return "uptime", "throughput_ops_s", OUTAGE
    return "availability", "latency_p50_ms", "latency_p99_ms"


def _is_unanswered(section: PhaseSection) -> bool:
    """Whether a section shows that some users lacked answers."""
    spreads = [cell.spread for cell in section.cells if cell.spread]
    return section.metric == "availability" and any(spread.median < LEAST_ANSWERED for spread in spreads)


def _exceeds_steady(section: PhaseSection, changes: Changes) -> bool:
    """Whether a fault adds to a change, and does not merely keep it from the steady state."""
    for cell in section.cells:
        if not cell.change or not (group_metric := group_metric_of(cell.change.name)):
            continue
        steady_metric = group_metric.users._replace(phase=STEADY).metric(section.metric)
        steady_change = changes.get((steady_metric, cell.change.of))
        if not steady_change or steady_change.likely_word != cell.mark:
            return True
        if weighted_levels(cell.change) >= weighted_levels(steady_change) + OBVIOUS:
            return True
    return False


def _spreads_by_section(pairs: Pairs, runs: Sequence[StoredRun]) -> dict[tuple[str, Phase | None], Spreads]:
    """By metric and phase, what each group of users got on each side."""
    by_seed = {letter: BySeed(pair) for letter, pair in pairs.items()}
    sections: dict[tuple[str, Phase | None], Spreads] = {}
    for name, (metric, users) in _metrics_in_table(runs).items():
        by_letter: dict[str, OverSeeds] = {}
        for letter, pair in pairs.items():
            # The baseline's runs may differ from pair to pair. The first pair that has a value gives it.
            if baseline_spread := by_seed[letter].a.spread(values_of(name, pair.a), method="differences"):
                by_letter.setdefault(BASELINE, baseline_spread)
            if spread := by_seed[letter].b.spread(values_of(name, pair.b), method="differences"):
                by_letter[letter] = spread
        sections.setdefault((metric, users.phase), {})[users] = by_letter
    return sections


def _metrics_in_table(runs: Sequence[StoredRun]) -> dict[str, GroupMetric]:
    """The metrics that the table may show, by their full names."""
    candidates = {name: group_metric for name in metric_names(runs) if (group_metric := group_metric_of(name))}
    phases = judged_phases(users.phase for _, users in candidates.values())
    functions_share_clients = all(is_closed_loop(run) and len(run.plan.workloads) == 1 for run in runs)
    kept = {}
    for name, (metric, users) in candidates.items():
        if functions_share_clients and users.function and metric in OF_CLOSED_LOOPS:
            continue  # a client that waits for a write sends no read, so one function's value says little
        if metric in ("availability", *LATENCIES, *OF_CLOSED_LOOPS) and users.phase in phases:
            kept[name] = candidates[name]
    return kept
