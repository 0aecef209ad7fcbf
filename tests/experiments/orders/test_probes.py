"""Probes note a user's branches, and leave the functions as they were."""

import pytest
from support import planted

from splitbrain.experiments.tools.search.orders.probes import Probes


def lines_of(probes):
    return [(probes.blocks[number].function, probes.blocks[number].first_line) for number in probes.passed]


def test_a_probe_runs_only_inside_the_block_even_after_an_error():
    function, actor = planted.Numbers.is_new, planted.Numbers(None, None)
    code, actor.number = function.__code__, 1
    with pytest.raises(KeyboardInterrupt), Probes([planted.Numbers]) as probes:  # noqa: PT012
        assert actor.is_new(2)
        raise KeyboardInterrupt
    assert function.__code__ is code
    assert not actor.is_new(1)
    assert lines_of(probes) == [("Numbers.is_new", code.co_firstlineno + 1)]


def test_code_that_was_replaced_since_an_earlier_hunt_stays(monkeypatch):
    """As a notebook's autoreload replaces it."""
    Probes([planted.Numbers])
    code = (lambda self, number: "reloaded").__code__
    monkeypatch.setattr(planted.Numbers.is_new, "__code__", code)
    with Probes([planted.Numbers]):
        assert planted.Numbers.is_new(None, 1) == "reloaded"
    assert planted.Numbers.is_new.__code__ is code
