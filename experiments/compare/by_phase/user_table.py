"""A table of metrics: a row for each group of users and phase, and a column for each side."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.by_phase.groups import OBVIOUS, size
from splitbrain.experiments.compare.by_phase.user_rows import Changes, PhaseRow, Values, user_rows
from splitbrain.experiments.compare.by_phase.users import BY_TIME, LATENCIES, OUTAGE, Phase, judged_phases, users_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.sides.pairing import Matched, is_closed_loop
from splitbrain.experiments.measure.metrics.phases import STEADY
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.store import StoredRun

LEAST_ANSWERED = 0.99  # a steady state with less is shown even if the sides are alike


class PhaseSection(NamedTuple):
    """One metric in one phase, for all users."""

    metric: str  # without labels
    phase: Phase | None  # None: the whole run
    rows: tuple[PhaseRow, ...]

    @property
    def in_fault(self) -> bool:
        return self.phase not in (None, STEADY)

    @property
    def when(self) -> str:
        """Such as `during crash`; empty for the whole run."""
        return "in steady state" if self.phase == STEADY else " ".join(self.phase or ())

    @property
    def marks(self) -> set[tuple[int, str]]:
        """The columns that have a better or worse cell, with that word."""
        return {(column, cell.mark) for row in self.rows for column, cell in enumerate(row.cells) if cell.mark}


def user_table(part: Comparison) -> Iterator[PhaseSection]:
    """For one of `Comparison.parts`: each phase's main metric, and the others if they show a further change."""
    pairs = part.matched.values()
    runs = [*(run for pair in pairs for run in pair.a), *(run for pair in pairs for run in pair.b)]
    is_closed = any(map(is_closed_loop, runs))
    values: dict[tuple[str, Phase | None], Values] = {}
    for name, spreads in _values(part.matched, runs).items():
        if parsed := users_of(name):
            metric, users = parsed
            values.setdefault((metric, users.phase), {})[users] = spreads
    changes = {(row.name, row.of): row for row in (*part.shown, *part.groups)}
    letters = [side.letter for side in part.sides]
    phases = judged_phases(phase for _, phase in values)
    for phase in phases:
        seen: set[tuple[int, str]] = set()
        for place, metric in enumerate(_metrics(phase, is_closed=is_closed)):
            rows = user_rows(metric, values.get((metric, phase), {}), letters, changes)
            section = PhaseSection(metric, phase, rows)
            is_news = bool(section.marks - seen) and (not section.in_fault or _exceeds_steady(section, changes))
            repeats_metric = len(phases) == len(rows) == 1
            if rows and (place == 0 or is_news or _is_unanswered(section)):
                seen |= section.marks
                if not repeats_metric:
                    yield section


def _metrics(phase: Phase | None, *, is_closed: bool) -> tuple[str, ...]:
    """The metrics of a phase, the main one first."""
    if phase in (None, STEADY):
        if is_closed:
            return "latency_p50_ms", "throughput_ops_s", "uptime", "latency_p99_ms"
        return "latency_p50_ms", "availability", "latency_p99_ms"
    if is_closed:
        return "uptime", "throughput_ops_s", OUTAGE
    return "availability", "latency_p50_ms", "latency_p99_ms"


def _is_unanswered(section: PhaseSection) -> bool:
    spreads = (cell.spread for row in section.rows for cell in row.cells if cell.spread)
    return section.metric == "availability" and any(spread.median < LEAST_ANSWERED for spread in spreads)


def _exceeds_steady(section: PhaseSection, changes: Changes) -> bool:
    """Whether a fault adds to a change, and does not merely keep it from the steady state."""
    cells = [cell for row in section.rows for cell in row.cells]
    for cell in cells:
        if cell.change and (parsed := users_of(cell.change.name)):
            _, users = parsed
            steady_metric = users._replace(phase=STEADY).metric(section.metric)
            before = changes.get((steady_metric, cell.change.of))
            if not before or (before.looks or before.word) != cell.mark or size(cell.change) >= size(before) + OBVIOUS:
                return True
    return False


def _values(sides: Mapping[str, Matched], runs: Sequence[StoredRun]) -> dict[str, dict[str, OverSeeds]]:
    """Each metric that the table may show -> the letter of a side -> its value."""
    groups = {name: parts for name in metric_names(runs) if (parts := users_of(name))}
    phases = set(judged_phases(users.phase for _, users in groups.values()))
    metrics = ("availability", *LATENCIES, *BY_TIME)
    # A client that waits for a write sends no read. So the time of one function says little if all share the clients.
    unsplit = BY_TIME if all(is_closed_loop(run) and len(run.plan.workloads) == 1 for run in runs) else ()
    values: dict[str, dict[str, OverSeeds]] = {
        name: {}
        for name, (metric, users) in groups.items()
        if metric in metrics and users.phase in phases and not (users.function and metric in unsplit)
    }
    for other, matched in sides.items():
        by_seed = BySeed(matched)
        for name, spreads in values.items():
            for letter, side_runs, side in (("a", matched.a, by_seed.a), (other, matched.b, by_seed.b)):
                if letter in spreads:
                    continue
                if spread := side.spread(values_of(name, side_runs), method="differences"):
                    spreads[letter] = spread
    return values
