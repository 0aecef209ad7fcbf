"""A snapshot puts back the contents of everything that its roots reach, in the same objects."""

import copy
import threading
from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import dataclass, field
from itertools import count
from random import Random

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.orders.snapshot import CannotCopy, Snapshot


@dataclass
class Plain:
    items: list = field(default_factory=list)


@dataclass(slots=True)
class Slotted:
    items: list


class Mutable(msgspec.Struct):
    items: list


class Frozen(msgspec.Struct, frozen=True):
    items: list


def containers(inner):
    lists = st.lists(inner, max_size=3)
    mappings = st.dictionaries(st.integers(0, 5), inner, max_size=3)
    of_lists = [lists.map(kind) for kind in (list, tuple, deque, Plain, Slotted, Mutable, Frozen)]
    return st.one_of(*of_lists, mappings, mappings.map(OrderedDict), mappings.map(lambda one: defaultdict(list, one)))


LEAVES = st.integers(0, 3) | st.sets(st.integers(0, 3)) | st.text("ab").map(Counter) | st.binary().map(bytearray)


def spoil(value):
    """Change every mutable part."""
    if isinstance(value, Plain | Slotted | Mutable | Frozen):
        spoil(value.items)
        if not isinstance(value, Frozen):
            value.items = None
    elif not isinstance(value, int):
        for part in list(value.values() if isinstance(value, dict) else value):
            spoil(part)
        if isinstance(value, dict | set):
            value.clear()
            value.update({9: 9})
        elif not isinstance(value, tuple):
            value.append(9)


@given(st.recursive(LEAVES, containers))
def test_it_equals_a_deep_copy_after_any_changes_and_may_be_used_again(value):
    expected, snapshot = copy.deepcopy(value), Snapshot([value])
    for _ in range(2):
        spoil(value)
        snapshot.restore()
        assert value == expected


def test_closures_methods_and_random_streams_are_restored():
    total, log, rng = 0, [], Random(1)
    append = log.append

    def step():
        nonlocal total
        total += 1
        append(rng.random())
        return total, log[:]

    snapshot = Snapshot([step])
    first = step()
    snapshot.restore()
    assert step() == first


def test_an_attribute_that_was_unset_is_unset_again():
    one, other = Slotted.__new__(Slotted), Plain()
    snapshot = Snapshot([one, other])
    one.items = other.more = []
    snapshot.restore()
    assert (hasattr(one, "items"), hasattr(other, "more")) == (False, False)


def test_constants_are_left_alone():
    constant = []
    snapshot = Snapshot([[constant]], constants=[constant])
    constant.append(1)
    snapshot.restore()
    assert constant == [1]


@pytest.mark.parametrize("make", [count, threading.Lock, lambda: (n for n in ()), lambda: iter([])])
def test_hidden_state_is_refused(make):
    with pytest.raises(CannotCopy):
        Snapshot([Plain([make()])])
