"""The cheap proof of linearizability, which spares most short orders the checker."""

from random import Random

import pytest
from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.recording.recorder import Recorder

EMPTY = replace(Recorder().told(Topology(("a", "a"), 1), 100, 0), models={"register": "register"})


def drawn_operation(number, rng):
    invoke_ns, outcome = 3 * number, rng.choice(("ok", "ok", "ok", "info", "fail"))
    is_read = rng.random() < 0.5
    return Operation(
        process=number,
        node=1,
        workload="register",
        function="read" if is_read else "write",
        key=rng.choice("xxy"),
        value=None if is_read else number,
        intended_ns=invoke_ns,
        invoke_ns=invoke_ns,
        return_ns=None if outcome == "info" else invoke_ns + rng.randrange(1, 9),
        outcome=outcome,
        result=rng.choice((None, *range(number + 1))) if is_read else None,
    )


def test_it_clears_exactly_the_histories_in_which_the_checker_finds_no_violation():
    checker, rng, outcomes = CHECKERS["linearizable"], Random(0), set()
    for _ in range(100):
        run = replace(EMPTY, history=[drawn_operation(number, rng) for number in range(rng.randrange(7))])
        outcomes.add((checker.clears(run), checker(run).valid is False))
    assert outcomes == {(True, False), (False, True)}


@pytest.mark.parametrize("change", [{"function": "append"}, {"function": "write", "value": [], "outcome": "info"}])
def test_an_operation_that_the_model_cannot_read_is_left_to_the_checker(change):
    read = replace(drawn_operation(0, Random(0)), key="x", function="read", outcome="ok", return_ns=1, result=None)
    assert not CHECKERS["linearizable"].clears(replace(EMPTY, history=[read, replace(read, process=1, **change)]))
