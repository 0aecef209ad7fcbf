"""Who reads which partition."""

from collections import Counter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.actors.flow import Refused
from splitbrain.actors.services.log.groups import Group

MEMBERS = "abcde"
STEPS = st.lists(st.tuples(st.sampled_from(["join", "leave", "attend"]), st.sampled_from(MEMBERS)), max_size=40)


def attend(group: Group, member: str, holds: dict[str, dict[int, int]], *, eager: bool = False) -> None:
    """A life sign, and what the member makes of the answer."""
    group.give_up(member, holds.get(member, ()))
    given = group.given(member, eager=eager)
    kept = {number: since for number, since in holds.get(member, {}).items() if given.get(number) == since}
    holds[member] = kept if kept != holds.get(member, {}) else given


@pytest.mark.costly
@settings(max_examples=150)
@given(STEPS, st.integers(1, 7), st.booleans())
def test_each_partition_has_one_reader_and_in_the_end_all_have_equal_shares(steps, partitions, eager) -> None:
    group, holds = Group(partitions), {}
    for step, member in steps:
        if step == "join" and member not in group.members:
            group.join(member, "", 1)
        elif step == "leave" and member in group.members:
            group.leave(member)
            holds.pop(member, None)
        elif member in group.members:
            attend(group, member, holds, eager=eager)
        readers = Counter(number for held in holds.values() for number in held)
        assert max(readers.values(), default=0) <= 1
        assert Group.of(group.row).row == group.row
    for _ in range(4):
        for member in group.members:
            attend(group, member, holds, eager=eager)
    shares = [len(holds[member]) for member in group.members]
    assert sum(shares) == (partitions if shares else 0)
    assert max(shares, default=0) - min(shares, default=0) <= 1


def test_who_stays_keeps_what_it_reads() -> None:
    group, holds = Group(6), {}
    for member in "ab":
        group.join(member, "", 1)
    for member in "abab":
        attend(group, member, holds)
    before = {member: set(held) for member, held in holds.items()}
    group.join("c", "", 1)
    for member in "abcabc":
        attend(group, member, holds)
    assert all(set(holds[member]) < before[member] for member in "ab")
    assert [len(holds[member]) for member in "abc"] == [2, 2, 2]


def test_with_eager_all_give_up_all_before_anybody_gets_any() -> None:
    group = Group(2)
    group.join("a", "", 1)
    assert group.given("a", eager=True) == {0: 1, 1: 1}
    group.join("b", "", 1)
    assert group.given("b", eager=True) == {}
    assert group.given("a", eager=True) == {}
    group.give_up("a", ())
    assert len(group.given("a", eager=True)) == len(group.given("b", eager=True)) == 1


def test_who_comes_back_under_its_static_name_gets_what_it_had() -> None:
    group = Group(4)
    group.join("a.1", "a", 1)
    group.join("b.1", "b", 1)
    had = group.given("a.1", eager=False)
    group.join("a.2", "a", 1)
    assert group.generation == 2
    assert group.given("a.2", eager=False) == had
    with pytest.raises(Refused, match="fenced"):
        group.fence("a.1", [(min(had), had[min(had)], 9)])


def test_a_commit_holds_only_for_partitions_that_are_still_read() -> None:
    group = Group(1)
    group.join("a", "", 1)
    assert group.given("a", eager=False) == {0: 1}
    group.fence("a", [(0, 1, 5)])
    group.leave("a")
    group.join("b", "", 1)
    group.given("b", eager=False)
    for member, generation in (("a", 1), ("b", 1)):
        with pytest.raises(Refused, match="fenced"):
            group.fence(member, [(0, generation, 5)])
