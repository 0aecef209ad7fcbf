"""What people see, held against the definitions: which changes a replica knows, and what each of these had known.

Source: Burckhardt and others, "Replicated data types: specification, verification, optimality", 2014.
"""

from typing import Any, NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.replicated_types import TYPES


class Made(NamedTuple):
    """A change, and the numbers of those that its replica knew before."""

    operation: str
    given: Any
    seen: frozenset[int]


def adds_win(made: dict[int, Made]) -> tuple[Any, ...]:
    """An element is there if somebody added it, and no remove knew of that."""
    removes = [one for one in made.values() if one.operation == "remove"]
    adds = {number: one for number, one in made.items() if one.operation == "add"}
    left = {
        add.given
        for number, add in adds.items()
        if not any(one.given == add.given and number in one.seen for one in removes)
    }
    return tuple(sorted(left))


def removes_win(made: dict[int, Made]) -> tuple[Any, ...]:
    """An element is there if somebody added it, and of each remove some add knew."""
    adds = [one for one in made.values() if one.operation == "add"]
    gone = {
        one.given
        for number, one in made.items()
        if one.operation == "remove" and not any(add.given == one.given and number in add.seen for add in adds)
    }
    return tuple(sorted({add.given for add in adds} - gone))


def siblings(made: dict[int, Made]) -> tuple[Any, ...]:
    """All values that nobody has written over who knew them."""
    return tuple(one.given for number, one in sorted(made.items()) if not any(number in o.seen for o in made.values()))


CHANGES = st.tuples(st.sampled_from(("add", "remove")), st.sampled_from("ab"))
WRITES = st.tuples(st.just("write"), st.integers(0, 99))
REPLICAS = st.integers(0, 2)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("name", "changes", "definition"),
    [("add-wins-set", CHANGES, adds_win), ("remove-wins-set", CHANGES, removes_win), ("multi-value", WRITES, siblings)],
)
@given(data=st.data())
@settings(max_examples=60, deadline=None)
def test_a_replica_shows_what_the_definition_says(name: str, changes: Any, definition: Any, data: Any) -> None:
    states: list[Any] = [TYPES[name]()] * 3
    seen: list[frozenset[int]] = [frozenset()] * 3
    made: dict[int, Made] = {}
    for place, source, (operation, value) in data.draw(st.lists(st.tuples(REPLICAS, REPLICAS, changes), max_size=14)):
        if place == source:
            number = len(made) + 1
            made[number] = Made(operation, value, seen[place])
            news, known = getattr(states[place], operation)(Stamp(number, 0, place), value), frozenset((number,))
        else:
            news, known = states[source], seen[source]
        states[place], seen[place] = states[place].join(news), seen[place] | known
        assert states[place].value == definition({one: made[one] for one in seen[place]})
