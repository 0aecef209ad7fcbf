"""Ranges that are split and merged hold together what one store would hold, and servers learn who has what."""

import msgspec
import pytest
from hypothesis import Phase, find, given, settings
from hypothesis import strategies as st

from splitbrain.actors.protocols.multi_raft.machine import ELSEWHERE, OWN, Part, RangeMachine
from splitbrain.actors.protocols.multi_raft.ranges import HASH_SPACE, Directory, Range, key_hash
from splitbrain.actors.request import Command
from splitbrain.actors.state.key_value import KeyValue
from splitbrain.chaos.zoo import MUTANTS

KEYS = [f"k{number}" for number in range(12)]
STEPS = st.one_of(
    st.tuples(st.just("append"), st.sampled_from(KEYS), st.integers(0, 3)),
    st.tuples(st.just("copy"), st.just(""), st.integers(0, 3)),
    st.tuples(st.just("split"), st.sampled_from(KEYS), st.just(0)),
    st.tuples(st.just("merge"), st.sampled_from(KEYS), st.just(0)),
    st.tuples(st.just("restore"), st.sampled_from(KEYS), st.just(0)),
    st.tuples(st.just("offer_again"), st.sampled_from(KEYS), st.just(0)),
)


def text(what):
    return msgspec.json.encode(what).decode()


def own(function, content=""):
    return Command(OWN, 1, function, "", content)


class Groups:
    """What the leaders of all groups do, one step at a time."""

    def __init__(self, kind=RangeMachine):
        self.kind = kind
        self.machines = [kind(group=1, first=0, end=HASH_SPACE)]
        self.made = 1
        self.offers = []

    def at(self, place):
        return next(one for one in self.machines if one.first <= place < one.end)

    def split(self, place):
        self.made += 1
        old = self.at(place)
        old.apply(own("split", text(Range(self.made, place, old.end, ()))), 5)
        for _, part in old.born:
            new = self.kind(group=part.range.group)
            new.apply(own("begin", text(part)), 1)
            self.machines.append(new)
        old.born.clear()

    def merge(self, place):
        """Twice, for a closed group offers what it has until it hears that it is taken."""
        closed = self.at(place)
        closed.apply(own("close"), 6)
        if closed.is_closed:
            assert not any(map(closed.holds, KEYS)), "what it is asked now would be lost"
            left, offer = self.at(closed.first - 1), text(closed.whole(()))
            left.apply(own("absorb", offer), 7)
            left.apply(own("absorb", offer), 8)
            closed.apply(own("end"), 9)
            self.offers.append(offer)

    def offer_again(self, place):
        """Messages may be late by any time."""
        for offer in self.offers:
            self.at(place).apply(own("absorb", offer), 10)

    def restore(self, _):
        """All from their snapshots."""
        for number, old in enumerate(self.machines):
            new = self.machines[number] = self.kind(group=old.group)
            new.load(old.items())
            assert new == old


def check_steps(steps, kind=RangeMachine):
    """Carry out the same commands on groups and on one store."""
    groups, store = Groups(kind), KeyValue()
    last, serials = {}, dict.fromkeys(range(4), 0)
    for number, (what, key, process) in enumerate(steps):
        if what == "append":
            serials[process] += 1
            last[process] = Command(process, serials[process], "append", key, number)
        if what in ("append", "copy"):
            if process in last:  # a copy may come after its key has moved
                command = last[process]
                assert groups.at(key_hash(command.key)).apply(command, 3) == store.apply(command, 3)
        else:
            getattr(groups, what)(key_hash(key))
    assert {key: value for one in groups.machines for key, value in one.values.items()} == store.values
    held = sorted((one.first, one.end) for one in groups.machines if one.first < one.end)
    assert [first for first, _ in held] == [0, *(end for _, end in held[:-1])]


@given(st.lists(STEPS, max_size=40))
def test_all_groups_together_are_one_store(steps):
    check_steps(steps)


WRONG = {
    name: kind.machine_type for name, kind in MUTANTS["multi-raft"].items() if kind.machine_type is not RangeMachine
}


@pytest.mark.costly
@pytest.mark.parametrize("mutant", WRONG)
@pytest.mark.sampled(every=4)
def test_a_wrong_one_is_caught(mutant):
    def is_wrong(steps):
        try:
            check_steps(steps, WRONG[mutant])
        except AssertionError, StopIteration:
            return True
        return False

    soon = settings(
        max_examples=3_000, derandomize=True, phases=[Phase.generate]
    )  # the smallest example is not asked for
    assert find(st.lists(STEPS, max_size=40), is_wrong, settings=soon)


def test_a_group_refuses_what_it_has_passed_on():
    groups = Groups()
    keys = sorted(KEYS, key=key_hash)
    groups.split(key_hash(keys[6]))
    assert groups.machines[0].apply(Command(1, 1, "write", keys[6], 1), 2) == (ELSEWHERE, None)
    assert groups.machines[0].apply(Command(1, 1, "write", keys[5], 1), 3) == (None, 1)


def test_what_was_split_off_again_is_not_taken_over_twice():
    """A late copy of the offer comes when the ranges are again as they were before."""
    groups = Groups()
    groups.split(HASH_SPACE // 2)
    left, right = groups.machines
    right.apply(own("close"), 2)
    offer = text(right.whole(()))
    left.apply(own("absorb", offer), 3)
    groups.split(HASH_SPACE // 2)
    assert left.end == HASH_SPACE // 2
    left.apply(own("absorb", offer), 9)
    assert left.end == HASH_SPACE // 2


@st.composite
def histories(draw):
    """Some splits and mergers: what each group says it holds, in the order of time, and who holds what in the end."""
    truth = [Range(1, 0, HASH_SPACE, ())]
    news, made = list(truth), 1
    for splits in draw(st.lists(st.booleans(), max_size=9)):
        place = draw(st.integers(0, len(truth) - 1))
        left = truth[place]
        if splits:
            made, at, version = made + 1, (left.first + left.end) // 2, left.version + 1
            now = [Range(left.group, left.first, at, (), version), Range(made, at, left.end, (), version)]
            truth[place : place + 1] = now
        elif place + 1 < len(truth):
            right = truth[place + 1]
            now = [Range(left.group, left.first, right.end, (), max(left.version, right.version + 1) + 1)]
            truth[place : place + 2] = now
            news.append(Range(right.group, right.first, right.first, (), right.version + 2))
        else:
            now = []
        news += now
    return news, truth


@given(histories(), st.data())
def test_a_server_that_hears_some_news_in_any_order_believes_no_refuted_one(history, data):
    """What it has heard of the present it knows; and of no group it thinks what that group has told to be over."""
    news, truth = history
    heard = data.draw(st.lists(st.sampled_from(news)))
    directory = Directory(news[:1])
    for one in heard:
        directory.learn(one)
    assert [one.first for one in directory.ranges] == [0, *(one.end for one in directory.ranges[:-1])]
    assert directory.ranges[-1].end == HASH_SPACE
    for one in truth:
        if one in heard:
            found = [part.group for part in directory.ranges if one.first < part.end and part.first < one.end]
            assert set(found) == {one.group}
    latest = {one.group: one for one in sorted(heard, key=lambda one: one.version)}
    for one in directory.ranges:
        told = latest.get(one.group, one)
        assert told.first <= one.first < one.end <= told.end


def test_parts_travel_as_text():
    groups = Groups()
    groups.machines[0].apply(Command(1, 1, "append", "k1", 2.5), 2)
    part = groups.machines[0].whole((1, 2))
    assert msgspec.json.decode(text(part), type=Part) == part
