"""Gives a measure a column for each set of users who fare alike under every design."""

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells.words import short_whom
from splitbrain.experiments.results.harms.chance import MANY_TESTS, pooled
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.latencies import APART, calls_of
from splitbrain.experiments.results.periods.marks import differ
from splitbrain.experiments.results.periods.measures import Counted, RunMeasures
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.views.blocks.block import BLANK, Column, Entry, Group
from splitbrain.experiments.views.blocks.user_sets import named_user_sets


class Design(NamedTuple):
    """One design in the time of a block."""

    runs: Sequence[RunMeasures] = ()  # none if it lacks that time
    cell: Cell = Cell()  # what differs from the usual

    @property
    def users(self) -> set[UserGroup]:
        return {group for run in self.runs for group in run.users}

    def counts(self, kind: Counted, users: Collection[UserGroup]) -> list[int]:
        """Those of the runs that have any."""
        return [count for run in self.runs if (count := run.tally(kind, users).hits)]

    def has_like_shares(self, kind: Counted, group: UserGroup, other: UserGroup) -> bool:
        tallies = [pooled(run.tally(kind, [users]) for run in self.runs) for users in (group, other)]
        return not differ(tallies, factor=APART, standard_errors=MANY_TESTS)


EntryOf: TypeAlias = Callable[[Design, Collection[UserGroup]], Entry]
AreAlike: TypeAlias = Callable[[Design, UserGroup, UserGroup], bool]


def users_of(designs: Iterable[Design]) -> set[UserGroup]:
    return {group for design in designs for group in design.users}


def clients_and_deliveries(users: Collection[UserGroup]) -> tuple[set[UserGroup], set[UserGroup]]:
    deliveries = {group for group in users if group.function == DELIVERY}
    return set(users) - deliveries, deliveries


def column_of(designs: Sequence[Design], users: Collection[UserGroup], entry_of: EntryOf, head: str = "") -> Column:
    """An entry is blank if its design has none of these users."""
    entries = (BLANK if design.users.isdisjoint(users) else entry_of(design, users) for design in designs)
    return Column(head, tuple(entries))


def split(
    group: Group, designs: Sequence[Design], users: Collection[UserGroup], entry_of: EntryOf, are_alike: AreAlike
) -> Group:
    """A `group` without columns, with one for each set of `users`.

    If those are too many, it has one for each function instead.
    """
    designs_users = [(design, design.users) for design in designs]

    def are_alike_in_all(first: UserGroup, second: UserGroup) -> bool:
        if (first.function == DELIVERY) != (second.function == DELIVERY):
            return False
        with_both = (design for design, of_design in designs_users if {first, second} <= of_design)
        return all(are_alike(design, first, second) for design in with_both)

    user_sets = named_user_sets(users, are_alike_in_all)
    if user_sets is None:
        user_sets = {short_whom(call, users, noun=""): call for call in calls_of(users)}
    columns = tuple(column_of(designs, user_set, entry_of, head) for head, user_set in user_sets.items())
    return group._replace(columns=columns)
