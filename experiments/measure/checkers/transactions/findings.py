"""What a history shows about each isolation level: its anomalies, the violated levels, and the undecided ones."""

from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.transactions.cycles import Cycles, named
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, cycle_case
from splitbrain.experiments.measure.checkers.transactions.graph import DATA, RANGES, SESSIONS, TIME
from splitbrain.experiments.measure.checkers.transactions.levels import (
    BY_CYCLES,
    MAIN_LEVELS,
    broken_by,
    certain,
    strongest,
)
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps
from splitbrain.experiments.measure.checkers.transactions.observed import Observed, OutOfBudget
from splitbrain.experiments.measure.checkers.transactions.snapshots import without_snapshots
from splitbrain.experiments.measure.checkers.transactions.visibility import Visible, conflict_violations, violations

SEARCHES: Mapping[str, tuple[str, Callable[[Observed], list[Case]]]] = {
    "monotonic-atomic-view": ("OTV", partial(violations, rule=Visible())),
    "read-atomic": ("fractured-read", partial(violations, rule=Visible(later_reads=True))),
    "ROLA": ("conflict-missed", partial(conflict_violations, rule=Visible(later_reads=True))),
    "causal-cerone": ("cause-missed", partial(violations, rule=Visible(later_reads=True, transitive=True))),
    "causal": ("cause-missed-process", partial(violations, rule=Visible(True, True, sessions=True))),
    "prefix": ("long-fork", without_snapshots),
}
"""Levels that no kind of cycle defines, weakest first -> (anomaly, the search that decides the level)."""

WITHOUT_CONFLICTS: Mapping[str, tuple[str, int, Callable[[Observed], list[Case]]]] = {
    "strong-snapshot-isolation": (
        "G-nonadjacent",
        TIME,
        partial(without_snapshots, exclusive=True, sessions=True, in_time=True),
    ),
    "strong-session-snapshot-isolation": (
        "G-nonadjacent",
        SESSIONS,
        partial(without_snapshots, exclusive=True, sessions=True),
    ),
    "snapshot-isolation": ("G-nonadjacent", DATA, partial(without_snapshots, exclusive=True)),
    "parallel-snapshot-isolation": ("G-single", DATA, partial(conflict_violations, rule=Visible(True, True))),
}
"""Levels that two unordered writes can violate in either order, strongest first -> (the kind of cycle that every order
then has, its `rests_on`, the search).
"""
FEW = 100  # the WITHOUT_CONFLICTS searches run only on histories of at most this many transactions


class Findings(NamedTuple):
    """What is known so far about each isolation level."""

    cases: Mapping[str, Sequence[Case]]  # by kind of anomaly
    broken: set[str]
    unsure: Mapping[str, str]  # undecided level -> why it is undecided
    decided: tuple[str, ...] = ()  # levels other than MAIN_LEVELS for which every anomaly was checked

    def kept(self) -> list[str]:
        """The strongest levels that hold."""
        return strongest(
            [name for name in (*MAIN_LEVELS, *self.decided) if name not in self.broken and name not in self.unsure]
        )

    def doubting(self, levels: Collection[str], why: str) -> Findings:
        """A copy in which these levels are undecided, unless they are already violated."""
        return self._replace(unsure={**{name: why for name in levels if name not in self.broken}, **self.unsure})

    def adding(self, kind: str, cases: Sequence[Case]) -> Findings:
        """A copy with the cases of another kind of anomaly."""
        return self._replace(cases={**self.cases, kind: cases}, broken=self.broken | broken_by([kind]))


def findings_of(acts: MicroOps, anomalies: Mapping[str, Sequence[Case]], found: Cycles, level: str) -> Findings:
    """Combine anomalies and cycles into findings, for a verdict on `level`."""
    cases = {kind: list(of_kind) for kind, of_kind in anomalies.items() if of_kind}
    for kind, cycles in found.cycles.items():
        cases[kind] = [*cases.get(kind, ()), *(cycle_case(cycle, acts) for cycle in cycles)]
    for kind, size in found.proven.items():
        if kind not in cases:
            cases[kind] = [case(f"{size:,} transactions contain such a cycle; the search for a short one gave up")]
    findings = Findings(cases, broken_by(cases), {}, (level,) if level in BY_CYCLES else ())
    why = f"the search for {', '.join(found.unfinished)} ran out of budget"
    return findings.doubting(broken_by(found.unfinished), why)


def searched(findings: Findings, level: str, observed: Callable[[], Observed]) -> Findings:
    """Run the search for a level in SEARCHES. A violation is named after the weakest level that it violates."""
    if level in findings.broken:
        return findings
    reads = observed()
    kind, search = SEARCHES[level]
    try:
        cases = search(reads)
    except OutOfBudget:
        return findings.doubting(broken_by([kind]), f"the search for {kind} ran out of budget")
    if not cases:
        return findings._replace(decided=(*findings.decided, level))
    below = [
        name for name in SEARCHES if name != level and name in certain([level]) and name != "monotonic-atomic-view"
    ]
    if below:
        findings = searched(findings, below[-1], lambda: reads)
    return findings if level in findings.broken else findings.adding(kind, cases)


def with_writes_ordered(findings: Findings, acts: MicroOps, observed: Callable[[], Observed]) -> Findings:
    """Try the unknown orders of writes, if the strongest level that holds is a form of snapshot isolation.

    If the history is long or the budget runs out, the findings from the known orders are returned unchanged.
    """
    if len(acts.history) > FEW:
        return findings
    for level, (kind, rests_on, search) in WITHOUT_CONFLICTS.items():
        if level in findings.kept():
            reads = observed()
            by_ranges = rests_on == DATA and any(read.lacked for read in reads.reads)
            with suppress(OutOfBudget):
                if cases := search(reads):
                    findings = findings.adding(named(kind, RANGES if by_ranges else rests_on), cases)
    return findings
