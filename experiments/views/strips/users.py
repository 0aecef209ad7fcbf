"""The strips of a design's users: who shares a line, and what it shows.

A user here is a `UserGroup`: the requests for one function that one workload sends from one region. The marks of a
line are its characters, one for each step of time; see `marks.py`.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells.user_names import EVERYONE, short_region, users_title
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.harms.series import ClassCounts
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Harm, Impact, SpanMs
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.views.strips.marks import ORDER, marks_of, median_marks

LEAST_ROWS = 3  # that a workload may always have


class _Seed(NamedTuple):
    series: ClassCounts
    impact: Impact


class UserStrips:
    """The lines for the users of one design, from those of its runs that can be read. A line is a label and marks."""

    def __init__(self, runs: Sequence[Summary], series_by_folder: Mapping[str, ClassCounts]) -> None:
        self._seeds: list[_Seed] = []
        for run in runs:
            if run.impact and run.dir in series_by_folder:
                self._seeds.append(_Seed(series_by_folder[run.dir], run.impact))
        all_series = (seed.series for seed in self._seeds)
        self._users = sorted({series.facts.users[group] for series in all_series for group in series.measured_groups})
        self.is_readable = bool(self._seeds)
        self.meanings: set[str] = set()  # what the heights drawn so far stand for, for the legend

    def together(self) -> list[tuple[str, str]]:
        """One line for all users; none if there are no users."""
        return [(EVERYONE, self._marks(self._users))] if self._users else []

    def apart(self, most_rows: int) -> list[tuple[str, str]]:
        """A line for the users of each workload who had the same harms. If all lines are equal, one for all users."""
        workloads = sorted({user.workload for user in self._users})
        harmed_sets = self._harmed_sets()
        lines = []
        for workload in workloads:
            lines += self._lines_of(workload, harmed_sets, most_lines=max(LEAST_ROWS, most_rows // len(workloads)))
        return lines if len({marks for _, marks in lines}) > 1 else self.together()

    def _lines_of(
        self, workload: str, harmed_sets: Sequence[frozenset[UserGroup]], most_lines: int
    ) -> list[tuple[str, str]]:
        """The lines of one workload. Of too many, the mildest share the last one."""
        everyone = [user for user in self._users if user.workload == workload]
        users_by_harms: dict[tuple[bool, ...], list[UserGroup]] = {}
        for user in everyone:
            is_in_each_set = tuple(user in harmed for harmed in harmed_sets)
            users_by_harms.setdefault(is_in_each_set, []).append(user)
        users_by_marks: dict[str, list[UserGroup]] = {}
        for users in users_by_harms.values():
            users_by_marks.setdefault(self._marks(users), []).extend(users)
        rest: list[UserGroup] = []
        if len(users_by_marks) > most_lines:
            worst_first = sorted(users_by_marks, key=_severity, reverse=True)
            for marks in worst_first[most_lines - 1 :]:
                rest += users_by_marks.pop(marks)
        all_users = self._with_short_regions(self._users)
        lines = []
        for marks, users in users_by_marks.items():
            lines.append((users_title(self._with_short_regions(users), all_users), marks))
        if rest:
            label = f"{workload}: the rest" if len(everyone) < len(self._users) else "the rest"
            lines.append((label, self._marks(rest)))
        return lines

    def _harmed_sets(self) -> list[frozenset[UserGroup]]:
        """The sets of users who share a harm in at least half of the seeds. Harms to a few requests don't count."""
        seed_counts: Counter[frozenset[UserGroup]] = Counter()
        for series, impact in self._seeds:
            harmed_sets = set()
            slow_users: dict[tuple[SpanMs, ...], frozenset[UserGroup]] = {}  # a strip does not show how slow they were
            for harm in (*impact.usual_harms, *impact.harms):
                if not harm.spans_ms or (harm.count < FEW and not harm.is_total and harm.throughput_ops_s is None):
                    continue
                users = self._users_sharing(harm, series)
                if harm.kind == "slow" and not harm.is_total:
                    slow_users[harm.spans_ms] = users.union(slow_users.get(harm.spans_ms, ()))
                else:
                    harmed_sets.add(users)
            seed_counts.update(harmed_sets.union(slow_users.values()))
        return [users for users, count in seed_counts.items() if 2 * count >= len(self._seeds)]

    def _users_sharing(self, harm: Harm, series: ClassCounts) -> frozenset[UserGroup]:
        """The users of a harm, and the other functions of the same clients where those need no line of their own.

        Only reads can be stale, and a client in a closed loop that waits sends no other function either.
        """
        clients = set()
        for user in harm.users:
            if harm.kind == "stale" or user.workload in series.facts.closed_loops:
                clients.add((user.region, user.workload))
        of_same_clients = [user for user in self._users if (user.region, user.workload) in clients]
        return frozenset((*harm.users, *of_same_clients))

    def _marks(self, users: Sequence[UserGroup]) -> str:
        """The marks of these users together, as the median over the seeds. This also adds to `meanings`."""
        strips = []
        for series, impact in self._seeds:
            groups = (group for group, user in enumerate(series.facts.users) if user in users)
            marks, meanings = marks_of(series, impact, groups)
            strips.append(marks)
            self.meanings |= meanings
        return median_marks(strips)

    def _with_short_regions(self, users: Sequence[UserGroup]) -> list[UserGroup]:
        regions = {user.region for user in self._users}
        return [user._replace(region=short_region(user.region, regions)) for user in users]


def _severity(marks: str) -> int:
    return sum(ORDER.index(mark) for mark in marks)
