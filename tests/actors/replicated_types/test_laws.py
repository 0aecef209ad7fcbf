"""The laws of merging, for every type: three replicas make changes and hear of some of the others'."""

from itertools import permutations, product
from typing import Any, NamedTuple

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.replicated_types import TYPES, State

ELEMENTS = st.sampled_from((1, 2, True, "a", ("a", None)))
NAMES = st.sampled_from(("x", "y"))
PARTS = st.one_of(
    st.tuples(NAMES, st.just("set"), st.sampled_from(("add", "remove")), ELEMENTS),
    st.tuples(NAMES, st.just("register"), st.just("write"), ELEMENTS),
    st.tuples(NAMES, st.just("map"), st.just("change"), st.tuples(NAMES, st.just("set"), st.just("add"), ELEMENTS)),
)
GIVEN: dict[str, Any] = {
    "counter": st.tuples(st.just("add"), st.integers(-5, 5)),
    "add-wins-set": st.tuples(st.sampled_from(("add", "remove")), ELEMENTS),
    "remove-wins-set": st.tuples(st.sampled_from(("add", "remove")), ELEMENTS),
    "map": st.one_of(st.tuples(st.just("change"), PARTS), st.tuples(st.just("remove"), NAMES)),
    "last-writer": st.tuples(st.just("write"), ELEMENTS),
    "multi-value": st.tuples(st.just("write"), ELEMENTS),
    "text": st.one_of(
        st.tuples(st.just("insert"), st.tuples(st.integers(0, 9), st.text("abc", min_size=1, max_size=3))),
        st.tuples(st.just("remove"), st.integers(0, 9)),
    ),
}


class Move(NamedTuple):
    """A replica changes its value, or hears of all that another one has, or of that one's last change alone."""

    place: int
    source: int  # the replica itself: it changes something
    whole: bool
    change: Any


def moves_of(name: str) -> Any:
    replicas = st.integers(0, 2)
    return st.lists(st.builds(Move, replicas, replicas, st.booleans(), GIVEN[name]), max_size=12)


class World(NamedTuple):
    """What each replica has, and all changes."""

    states: list[Any]
    changes: list[Any]


def played(name: str, moves: list[Move]) -> World:
    """Play moves. Every state that a join leaves is canonical: it reads back from its bytes as itself."""
    empty = TYPES[name]()
    states, last, changes = [empty] * 3, [empty] * 3, []
    for time, move in enumerate(moves, 1):
        if move.place == move.source:
            operation, given = move.change
            change = getattr(states[move.place], operation)(Stamp(time, 0, move.place), given)
            last[move.place] = change
            changes.append(change)
        else:
            change = states[move.source] if move.whole else last[move.source]
        states[move.place] = states[move.place].join(change)
    return World(states, changes)


@pytest.mark.costly
@pytest.mark.parametrize("name", TYPES)
@given(data=st.data())
@settings(max_examples=25, deadline=None)
def test_join_is_commutative_associative_and_idempotent(name: str, data: Any) -> None:
    world = played(name, data.draw(moves_of(name)))
    values = [*world.states, *world.changes[:2]]
    for one, other, third in product(values, repeat=3):
        assert one.join(other) == other.join(one)
        assert one.join(one) == one
        assert one.join(other).join(third) == one.join(other.join(third))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("name", TYPES)
@given(data=st.data())
@settings(max_examples=25, deadline=None)
def test_the_changes_in_any_order_give_what_whole_states_give(name: str, data: Any) -> None:
    world = played(name, data.draw(moves_of(name)))
    joined = world.states[0].join(world.states[1]).join(world.states[2])
    for changes in data.draw(st.permutations(world.changes)), [*world.changes, *world.changes]:
        value = TYPES[name]()
        for change in changes:
            value = value.join(change)
        assert value == joined


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("name", TYPES)
@given(data=st.data())
@settings(max_examples=25, deadline=None)
def test_a_state_comes_back_from_a_message_as_it_was(name: str, data: Any) -> None:
    for state in played(name, data.draw(moves_of(name))).states:
        assert msgspec.msgpack.decode(msgspec.msgpack.encode(state), type=State) == state
        assert hash(state) == hash(state.join(state))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", TYPES)
@given(data=st.data())
@settings(max_examples=25, deadline=None)
def test_an_own_change_is_seen_at_once(name: str, data: Any) -> None:
    """What one replica does alone is what a plain value of that kind would do."""
    state, plain = TYPES[name](), PLAIN[name]()
    for time, (operation, given_value) in enumerate(data.draw(st.lists(GIVEN[name], max_size=10)), 1):
        state = state.join(getattr(state, operation)(Stamp(time, 0, 1), given_value))
        plain.change(operation, given_value)
        assert state.value == plain.value


class Number:
    def __init__(self) -> None:
        self.value: Any = 0

    def change(self, _: str, amount: int) -> None:
        self.value += amount


class Elements:
    """A set that tells 1 from True."""

    def __init__(self) -> None:
        self.held: dict[bytes, Any] = {}

    def change(self, operation: str, element: Any) -> None:
        key = msgspec.msgpack.encode(element)
        if operation == "add":
            self.held[key] = element
        else:
            self.held.pop(key, None)

    @property
    def value(self) -> Any:
        return tuple(self.held[key] for key in sorted(self.held))


class Register:
    def __init__(self) -> None:
        self.value: Any = None

    def change(self, _: str, value: Any) -> None:
        self.value = value


class Registers(Register):
    """What a register with siblings shows to one who writes alone."""

    def __init__(self) -> None:
        self.value: Any = ()

    def change(self, _: str, value: Any) -> None:
        self.value = (value,)


class Letters:
    def __init__(self) -> None:
        self.value = ""

    def change(self, operation: str, given_value: Any) -> None:
        if operation == "insert":
            place, text = given_value
            self.value = self.value[:place] + text + self.value[place:]
        else:
            self.value = self.value[:given_value] + self.value[given_value + 1 :]


class Names:
    """A dictionary of the plain values above."""

    def __init__(self) -> None:
        self.parts: dict[tuple[str, str], Any] = {}

    def change(self, operation: str, given_value: Any) -> None:
        if operation == "remove":
            self.parts = {place: part for place, part in self.parts.items() if place[0] != given_value}
            return
        name, kind, inner, value = given_value
        part = self.parts.setdefault((name, kind), {"set": Elements, "register": Registers, "map": Names}[kind]())
        part.change(inner, value)

    @property
    def value(self) -> Any:
        return tuple((name, part.value) for (name, _), part in sorted(self.parts.items()) if part.value != ())


PLAIN: dict[str, Any] = {
    "counter": Number,
    "add-wins-set": Elements,
    "remove-wins-set": Elements,
    "map": Names,
    "last-writer": Register,
    "multi-value": Registers,
    "text": Letters,
}


def changed(state: Any, replica: int, operation: str, given_value: Any, time: int = 1) -> Any:
    return state.join(getattr(state, operation)(Stamp(time, 0, replica), given_value))


@pytest.mark.parametrize(("name", "left"), [("add-wins-set", ("milk",)), ("remove-wins-set", ())])
def test_one_removes_what_another_adds_again(name: str, left: Any) -> None:
    both = changed(TYPES[name](), 1, "add", "milk")
    added, removed = changed(both, 1, "add", "milk"), changed(both, 2, "remove", "milk")
    assert added.join(removed).value == left


def test_the_last_writer_drops_a_concurrent_write_and_siblings_show_both() -> None:
    kept = {}
    for name in ("last-writer", "multi-value"):
        one, other = changed(TYPES[name](), 1, "write", "a", 1), changed(TYPES[name](), 2, "write", "b", 2)
        kept[name] = one.join(other).value
    assert kept == {"last-writer": "b", "multi-value": ("a", "b")}


@pytest.mark.parametrize(
    ("name", "operations", "left"),
    [
        ("multi-value", [("write", 1), ("write", 2), ("write", 3)], (3,)),
        ("add-wins-set", [("add", "milk"), ("add", "milk"), ("remove", "milk")], ()),
        ("map", [("change", ("x", "set", "add", 1)), ("change", ("x", "set", "add", 1)), ("remove", "x")], ()),
    ],
)
def test_a_change_may_overtake_the_one_that_it_builds_on(name: str, operations: Any, left: Any) -> None:
    """Three replicas change something, each after the one before; another one never hears of the second change."""
    state, changes = TYPES[name](), []
    for replica, (operation, given_value) in enumerate(operations):
        changes.append(getattr(state, operation)(Stamp(replica, 0, replica), given_value))
        state = state.join(changes[-1])
    assert changes[0].join(changes[2]).value == state.value == left


def test_what_three_people_type_at_one_place_stays_in_one_piece() -> None:
    """Letter by letter, and the third one from the back to the front."""
    start = changed(TYPES["text"](), 9, "insert", (0, "()"))
    texts = []
    for replica, letters in ((1, "abc"), (2, "xyz")):
        text = start
        for place, letter in enumerate(letters, 1):
            text = changed(text, replica, "insert", (place, letter))
        texts.append(text)
    backwards = start
    for letter in "321":
        backwards = changed(backwards, 3, "insert", (1, letter))
    (seen,) = {one.join(other).join(third).value for one, other, third in permutations([*texts, backwards])}
    assert len(seen) == 11
    assert all(piece in seen for piece in ("abc", "xyz", "123"))


@pytest.mark.parametrize(
    ("name", "operation", "wrong"),
    [
        ("counter", "add", 1.5),
        ("counter", "add", True),
        ("text", "insert", "a"),
        ("text", "insert", (-1, "a")),
        ("text", "insert", (0, 1)),
        ("map", "change", ("x", "set", "add")),
        ("map", "change", ("x", "counter", "add", 1)),
        ("map", "change", ("x", "set", "write", 1)),
        ("map", "change", ("x", (), "write", 1)),
    ],
)
def test_what_a_type_cannot_take_is_a_value_error(name: str, operation: str, wrong: Any) -> None:
    with pytest.raises(ValueError, match="a"):
        changed(TYPES[name](), 1, operation, wrong)
