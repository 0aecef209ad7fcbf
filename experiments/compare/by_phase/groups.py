"""Finds the groups of users (`users.py`) whose service changed.

The groups are a family of tests of their own, so that they cost the metrics of the whole run no power. Those of the
steady state are tested apart from those of the faults, which are many more and noisier.

A change must show in every seed. The chance that noise does so is the sum of two terms:
1. The group's own values have two modes, and each side happened to fall into one (`two_modes_p`).
2. Any group of the family moved that far. This is the smaller of two estimates: one from the gaps in the other groups'
   values (`Noise`), which finds large changes, and a t test with Bonferroni's correction, which finds precise ones.

With few seeds the first term alone is too large. The change is then called probable if the second is small, and equal
sides would have given equal values.

Changes of different metrics are compared in *levels*: one level is a factor of two, or ten points of a share. A *gap*
is the least distance between the sides' values: 10, 20 ms against 80, 90 ms have a gap of two levels.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import log2
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.by_phase.users import LATENCIES, OUTAGE, PhaseUsers, judged_group_metrics
from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.classification import direction
from splitbrain.experiments.compare.metrics.estimate import Values, two_modes_p
from splitbrain.experiments.compare.metrics.measuring import measured
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.metrics.unanswered import with_unanswered
from splitbrain.experiments.compare.metrics.unconfirmed import EACH_SHARE
from splitbrain.experiments.compare.sides.pairing import Matched, is_closed_loop, is_identical
from splitbrain.experiments.compare.users.noise import Noise, gap_of
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import metric_definition

ALPHA = 0.004  # of each family: small, since the other metrics may use up their 5%. Five seeds can reach 0.002
LARGE = 0.5  # levels; a gap this wide between the sides' ranges can count without a t test
OBVIOUS = 1.0  # levels; a gap this wide can count even between partners only, and is named even if it is unconfirmed
# For the order of changes. A missing answer is worse than a slow one, and p99 concerns few requests.
WEIGHTS = {"availability": 2, "uptime": 2, "latency_p99_ms": 0.5}
FLOORS = {OUTAGE: 100.0, "throughput_ops_s": 1.0}  # smaller values count as these, since a factor between them is noise
ENOUGH_SEEDS = 4  # if some seeds lack a value, an unconfirmed change needs this many that have one
LEAST_LATENCY_MS = 0.001  # the floor of all other metrics, since 0 has no logarithm
LEAST_OPERATIONS = {"latency_p50_ms": 20, "latency_p99_ms": 200, "throughput_ops_s": 50}  # in all runs of a side
LEAST_AFFECTED = 10  # operations, in all runs of a side, that a change of the share answered must amount to


class _Group(NamedTuple):
    """One metric of one group of users."""

    metric: str  # without labels
    users: PhaseUsers
    levels: Values  # the metric's value for each seed, in levels


def group_rows(sides: Mapping[str, Matched], titles: Mapping[str, str]) -> tuple[MetricRow, ...]:
    """The metrics of groups that changed, or moved far in too few seeds; the largest change first.

    Args:
        sides: letter -> its runs matched with those of the baseline.
        titles: letter -> the name of that side in notes.
    """
    rows = []
    for letter, matched in sides.items():
        if is_identical(matched):
            continue
        by_seed = BySeed(matched)
        groups = list(_groups(matched, by_seed))
        for in_fault in (False, True):
            members = [group for group in groups if group.users.in_fault == in_fault]
            family = _Family(members, by_seed, pair_count=len(sides))
            for group in members:
                if row := family.row(group, letter):
                    rows.append(with_unanswered(row, matched, titles))
    return tuple(sorted(rows, key=weighted_levels, reverse=True))


def weighted_levels(row: MetricRow) -> float:
    """The size of a change: the levels between its medians, weighted by how much its metric matters."""
    a, b = _levels(row.name, (row.a or 0.0, row.b or 0.0))
    return abs(b - a) * WEIGHTS.get(MetricName.parse(row.name).metric, 1)


def _levels(name: str, values: Sequence[float]) -> list[float]:
    metric = metric_definition(name)
    if metric.unit == "share":
        return [value / EACH_SHARE for value in values]
    floor = FLOORS.get(metric.name, LEAST_LATENCY_MS)
    return [log2(max(value, floor)) for value in values]


def _groups(matched: Matched, by_seed: BySeed) -> Iterator[_Group]:
    """The judged metrics that rest on enough operations."""
    of_b = set(metric_names(matched.b))
    names = [name for name in metric_names(matched.a) if name in of_b]
    is_closed = any(map(is_closed_loop, (*matched.a, *matched.b)))
    for name, users in judged_group_metrics(names, is_closed_loop=is_closed).items():
        values = by_seed.reduce(values_of(name, matched.a), values_of(name, matched.b), method="differences").values
        metric = MetricName.parse(name).metric
        if values.a and values.b and _has_enough_operations(metric, users, matched, values):
            yield _Group(metric, users, values._replace(a=_levels(name, values.a), b=_levels(name, values.b)))


def _has_enough_operations(metric: str, users: PhaseUsers, matched: Matched, values: Values) -> bool:
    """Whether a few operations could not have made the change. A stored run may lack the counts of phases."""
    name = users.metric("operations")
    counts_a = [count for count in values_of(name, matched.a) if count is not None]
    counts_b = [count for count in values_of(name, matched.b) if count is not None]
    if not counts_a and not counts_b:
        return True
    fewer, more = sorted((sum(counts_a), sum(counts_b)))
    if metric == "availability":
        shares = (*values.a, *values.b)
        return (max(shares) - min(shares)) * more >= LEAST_AFFECTED
    if metric in LATENCIES:
        return fewer >= LEAST_OPERATIONS[metric]
    return more >= LEAST_OPERATIONS.get(metric, 0)


class _Family:
    """Groups that are tested together, of one side against the baseline."""

    def __init__(self, groups: Sequence[_Group], by_seed: BySeed, *, pair_count: int) -> None:
        self.groups = groups
        self.by_seed = by_seed
        self.pair_count = pair_count  # all pairs that are tested: one for each side at each point
        self.noise: dict[str, Noise] = {}
        for metric in {group.metric for group in groups}:
            levels = [group.levels for group in groups if group.metric == metric]
            self.noise[metric] = Noise(levels, is_controlled=by_seed.is_controlled, least=LARGE)
        self.phase_count = len({group.users.phase for group in groups})
        self.seed_count = min(len({run.plan.seed for run in runs}) for runs in (by_seed.matched.a, by_seed.matched.b))

    def row(self, group: _Group, letter: str) -> MetricRow | None:
        """The row of a group; None unless its seeds all moved in one direction, and that shows something."""
        if not gap_of(group.levels, by_pairs=self.by_seed.paired):
            return None
        metric = measured(group.users.metric(group.metric), letter, self.by_seed)
        estimated = metric.found
        if estimated is None or abs(estimated.change) < metric.least:
            return None

        # Both gaps are in levels. `gap` is between partners if the pair is controlled, and otherwise the same.
        gap_between_ranges = gap_of(group.levels, by_pairs=False)
        gap = gap_of(group.levels, by_pairs=self.by_seed.is_controlled)
        p_modes = two_modes_p(*group.levels.counts)
        p_gap = 1.0
        if gap_between_ranges >= LARGE or gap >= OBVIOUS:
            p_gap = self.noise[group.metric].chance(gap)
        p_test = 1.0
        if estimated.p is not None:
            # Bonferroni's correction, plus the chance of two modes in any of the other phases.
            p_test = estimated.p * len(self.groups) + p_modes * (self.phase_count - 1)

        p = (p_modes + min(p_gap, p_test)) * self.pair_count
        row = replace(metric.row, p_holm=min(1.0, p), votes=False)
        if p <= ALPHA:
            return replace(row, word=direction(row, estimated))

        # The change is not confirmed. It may still be probable, or large enough to be named.
        if min(group.levels.counts) < min(self.seed_count, ENOUGH_SEEDS):
            return None
        row = replace(row, word="too few runs to say" if self.seed_count > 1 else "no noise estimate")
        p_without_modes = min(p_gap, p_test) if gap_between_ranges >= OBVIOUS else p_test
        if self.by_seed.is_controlled and p_without_modes * self.pair_count <= ALPHA:
            return replace(row, looks=direction(row, estimated))
        return row if gap >= OBVIOUS else None
