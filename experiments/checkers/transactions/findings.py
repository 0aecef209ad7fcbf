"""What a history shows of all levels: its anomalies, the levels that they break, and the levels that are left open."""

from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.cycles import Found, named
from splitbrain.experiments.checkers.transactions.descriptions import Case, case, cycle_case
from splitbrain.experiments.checkers.transactions.graph import DATA, RANGES, SESSIONS, TIME
from splitbrain.experiments.checkers.transactions.levels import BY_CYCLES, RUNGS, broken_by, certain, strongest
from splitbrain.experiments.checkers.transactions.observed import Observed, OutOfBudget
from splitbrain.experiments.checkers.transactions.snapshots import without_snapshots
from splitbrain.experiments.checkers.transactions.visibility import Visible, conflict_violations, violations

SEARCHES: Mapping[str, tuple[str, Callable[[Observed], list[Case]]]] = {
    "monotonic-atomic-view": ("OTV", partial(violations, rule=Visible())),
    "read-atomic": ("fractured-read", partial(violations, rule=Visible(later_reads=True))),
    "ROLA": ("conflict-missed", partial(conflict_violations, rule=Visible(later_reads=True))),
    "causal-cerone": ("cause-missed", partial(violations, rule=Visible(later_reads=True, transitive=True))),
    "causal": ("cause-missed-process", partial(violations, rule=Visible(True, True, sessions=True))),
    "prefix": ("long-fork", without_snapshots),
}
"""The levels that no kind of cycle defines, the weakest first -> the anomaly, and the search that decides the level."""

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
"""The levels that two writes of unknown order can break in either order, the strongest first -> the kind of cycle that
every order then has, what it rests on, and the search."""
FEW = 100  # the most transactions for these searches


class Findings(NamedTuple):
    """What is known of the levels."""

    cases: Mapping[str, Sequence[Case]]  # by kind of anomaly
    broken: set[str]
    unsure: Mapping[str, str]  # levels that are not broken but may be -> why
    decided: tuple[str, ...] = ()  # levels beside the RUNGS for which every anomaly was looked for

    def kept(self) -> list[str]:
        """The strongest levels that hold."""
        return strongest([one for one in (*RUNGS, *self.decided) if one not in self.broken and one not in self.unsure])

    def doubting(self, levels: Collection[str], why: str) -> "Findings":
        """The same, with these levels left open unless they are broken."""
        return self._replace(unsure={**{one: why for one in levels if one not in self.broken}, **self.unsure})

    def adding(self, kind: str, cases: Sequence[Case]) -> "Findings":
        """The same with the cases of a new kind."""
        return self._replace(cases={**self.cases, kind: cases}, broken=self.broken | broken_by([kind]))


def findings_of(acts: Acts, anomalies: Mapping[str, Sequence[Case]], found: Found, level: str) -> Findings:
    """What anomalies and cycles say, for a verdict by this level."""
    cases = {kind: list(some) for kind, some in anomalies.items() if some}
    for kind, cycles in found.cycles.items():
        cases[kind] = [*cases.get(kind, ()), *(cycle_case(cycle, acts) for cycle in cycles)]
    for kind, size in found.proven.items():
        if kind not in cases:
            cases[kind] = [case(f"{size:,} transactions contain such a cycle; the search for a short one gave up")]
    findings = Findings(cases, broken_by(cases), {}, (level,) if level in BY_CYCLES else ())
    why = f"the search for {', '.join(found.unfinished)} ran out of budget"
    return findings.doubting(broken_by(found.unfinished), why)


def searched(findings: Findings, level: str, observed: Callable[[], Observed]) -> Findings:
    """The findings after the search for a level in SEARCHES. The weakest broken level names a violation."""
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
    below = [one for one in SEARCHES if one != level and one in certain([level]) and one != "monotonic-atomic-view"]
    if below:
        findings = searched(findings, below[-1], lambda: reads)
    return findings if level in findings.broken else findings.adding(kind, cases)


def with_writes_ordered(findings: Findings, acts: Acts, observed: Callable[[], Observed]) -> Findings:
    """The findings after trying the unknown orders of writes, if a level of snapshots is the strongest that holds.

    For a long history, or if the budget runs out, the cycles of the known orders stand.
    """
    for level, (kind, rests_on, search) in WITHOUT_CONFLICTS.items() if len(acts.history) <= FEW else ():
        if level in findings.kept():
            reads = observed()
            by_ranges = rests_on == DATA and any(one.lacked for one in reads.reads)
            with suppress(OutOfBudget):
                if cases := search(reads):
                    findings = findings.adding(named(kind, RANGES if by_ranges else rests_on), cases)
    return findings
