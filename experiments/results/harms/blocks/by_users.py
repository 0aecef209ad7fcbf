"""Makes the columns of a harm that some users have and others don't: an outage, or stale reads.

Such a group has up to three forms. From the widest:

    by users   a column for each set of users: `2 s` under `eu`, and `0` under `us`
    named      one column with each design's first clause: `2 s in eu`; further clauses are remarks
    bare       one column with only the number: `2 s`; the users and the time are in remarks too
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.blocks.block import BLANK, ZERO, Column, Entry, Group, Remark
from splitbrain.experiments.results.harms.blocks.cell import BlockCell
from splitbrain.experiments.results.harms.blocks.user_sets import UserSet, named_user_sets
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, users_elsewhere
from splitbrain.experiments.results.harms.cells.phrases import READS, Wording
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.store.harms import Harm, Topic
from splitbrain.experiments.results.store.timeline import UserGroup

MOST_HARMED_USER_SETS = 4  # with more, a single column that names the users is easier to read
MOST_BESIDE_SPARED = 2  # with more harmed sets of users, those that no design harms get no column of zeros
SOME = Entry("some")  # for users who were harmed, but are in no clause, since a cell has at most two


class Clauses(NamedTuple):
    """The clauses that one design's cell has on a topic."""

    cell: BlockCell
    topic: Topic
    harms: Sequence[Harm]  # none if it lacks the topic

    @property
    def topic_harms(self) -> TopicHarms | None:
        return self.cell.on(self.topic) if self.harms else None

    @property
    def wording(self) -> Wording:
        """Only for a design with a clause."""
        assert self.topic_harms is not None
        return self.cell.wording(self.topic_harms)

    def of(self, users: Collection[UserGroup]) -> Harm | None:
        """The first clause that names any of these users."""
        return next((harm for harm in self.harms if not set(harm.users).isdisjoint(users)), None)

    @property
    def in_runs(self) -> str:
        """The suffix of a remark: ` in 2 of 5 runs`, or none."""
        return self.cell.in_runs(self.topic_harms.runs) if self.topic_harms else ""

    def of_runs(self, entry: Entry) -> Entry:
        """The entry, followed by `in 2/5 runs` if only some runs have the topic."""
        return self.cell.of_runs(entry, self.topic_harms.runs) if self.topic_harms else entry


def with_columns(
    group: Group, designs: Sequence[Clauses], everyone: Collection[UserGroup], entry_of: Callable[[Harm], Entry]
) -> Group:
    """A `group` without columns, filled in its widest form. `entry_of` gives the bare number of a clause."""
    bare_column, named_column = _single_columns(designs, entry_of)
    bare = group._replace(columns=(bare_column,), remarks=(*group.remarks, *_clause_remarks(designs, first=0)))
    named = group._replace(
        columns=(named_column,),
        remarks=(*group.remarks, *_clause_remarks(designs, first=1)),
        narrower=bare if named_column != bare_column else None,
        is_by_users=any(_users_words(design, harm) for design in designs for harm in design.harms),
    )
    user_sets = _user_sets_of_clauses(designs, everyone)
    if not user_sets:
        return named
    columns = []
    for name, user_set in user_sets.items():
        columns.append(Column(name, tuple(_entry(design, user_set, entry_of) for design in designs)))
    harmed = [column for column in columns if not {ZERO, BLANK}.issuperset(column.entries)]
    if len(columns) == 1 or len(harmed) > MOST_HARMED_USER_SETS:
        return named
    spared = [column for column in columns if column not in harmed] if len(harmed) <= MOST_BESIDE_SPARED else []
    return named._replace(columns=(*harmed, *spared), remarks=group.remarks, narrower=named)


def _single_columns(designs: Sequence[Clauses], entry_of: Callable[[Harm], Entry]) -> tuple[Column, Column]:
    """The columns of the bare and of the named form. Both show the first clause of each design."""
    bare = []
    named = []
    for design in designs:
        if design.harms:
            first = design.harms[0]
            bare.append(design.of_runs(entry_of(first)))
            named.append(design.of_runs(entry_of(first).followed_by(_users_words(design, first), _time(design, first))))
        else:
            bare.append(design.cell.unharmed(design.topic))
            named.append(bare[-1])
    return Column("", tuple(bare)), Column("", tuple(named))


def _users_words(design: Clauses, harm: Harm) -> str:
    """`in eu`, `to writes in eu`. The title `stale reads` names the requests already."""
    named = design.wording.whom(harm)
    if design.topic == "outage":
        return named.as_receivers
    return named.where if named.requests == READS else named.after_noun


def _time(design: Clauses, harm: Harm) -> str:
    """`for 6 s` or `throughout`. Empty for an outage, whose number is its length, and for only a few requests."""
    return "" if design.topic == "outage" or harm.count < FEW else design.wording.time(harm)


def _clause_remarks(designs: Sequence[Clauses], *, first: int) -> Iterator[Remark]:
    """The clauses that a single column leaves out, wholly or in part: those from the index `first` on."""
    for index, design in enumerate(designs):
        for number, harm in enumerate(design.harms[first:], first):
            if number == 0 and not _users_words(design, harm) and not _time(design, harm):
                continue  # the bare number says it all
            wording = design.wording
            text = wording.further_outage(harm) if design.topic == "outage" else wording.clauses([harm])
            text += design.in_runs
            yield Remark(index, f"also {text}" if number else text)


def _user_sets_of_clauses(designs: Sequence[Clauses], everyone: Collection[UserGroup]) -> dict[str, UserSet] | None:
    """The sets of users that no design's clauses tell apart, by the heads of their columns.

    None if they are too many, or if their columns would state something that was not measured.
    """
    clauses = [harm for design in designs for harm in design.harms]
    if any(map(users_elsewhere, clauses)):  # the region changes with the seed, so the median is of none of them
        return None
    harmed = [(design, design.cell.users) for design in designs if design.harms]

    def are_alike(group: UserGroup, other: UserGroup) -> bool:
        with_both = (design for design, users in harmed if group in users and other in users)
        return all(design.of([group]) is design.of([other]) for design in with_both)

    user_sets = named_user_sets(everyone, are_alike)
    if user_sets is None:
        return None
    for harm in clauses:
        # A total outage holds for each of its users. But 40% in eu and us together need not be 40% in each.
        harmed_sets = [users for users in user_sets.values() if users.intersection(harm.users)]
        if len(harmed_sets) > 1 and not harm.is_total:
            return None
    return user_sets


def _entry(design: Clauses, user_set: UserSet, entry_of: Callable[[Harm], Entry]) -> Entry:
    """What a design shows for a set of users. It is blank if the design has no such users."""
    if harm := design.of(user_set):
        return design.of_runs(entry_of(harm).followed_by(_time(design, harm)))
    if user_set.isdisjoint(design.cell.users):
        return BLANK
    if design.topic_harms and _is_harmed_in_half_of_runs(design.topic_harms, user_set):
        return SOME
    return design.cell.unharmed(design.topic, user_set)


def _is_harmed_in_half_of_runs(topic_harms: TopicHarms, user_set: UserSet) -> bool:
    """Whether some of these users were harmed in at least half of the runs that have the topic."""
    harmed_runs = 0
    for in_run in topic_harms.by_run:
        if any(user_set.intersection(harm.users) for harm in in_run.harms):
            harmed_runs += 1
    return harmed_runs >= topic_harms.runs / 2
