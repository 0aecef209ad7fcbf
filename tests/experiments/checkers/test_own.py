"""What the user's own functions see of a run, and what their results mean."""

import enum
import math
from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from decimal import Decimal
from types import SimpleNamespace
from typing import NamedTuple

import pytest
from msgspec.structs import replace

from splitbrain.actors.meters import CounterAdded, GaugeSet, Meters
from splitbrain.checks import FinishedRun, MissingData
from splitbrain.cluster.final_state import final_state
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.own.errors import is_error
from splitbrain.experiments.measure.checkers.own.functions import own_value, own_verdict
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.meters import meters_of
from splitbrain.experiments.measure.recording.recording import OwnFunctions


def recording(*entries):
    return record(Topology(("here",) * 3, 3), 100, 0, entries)


def server_with(**attributes):
    return FinishedRun(recording((9, 0, final_state(SimpleNamespace(**attributes))))).server("n1")


def with_function(folder, body):
    """A run in which n1 holds x = 1, n2 is down, and the state of n3 was not recorded."""
    (folder / "own.py").write_text(f"from splitbrain.checks import *\ndef own(run):\n    {body}\n")
    run = recording((0, 2, NodeStarted(0, "")), (5, 1, NodeStopped()), (9, 0, final_state(SimpleNamespace(x=1))))
    place = {"own": f"{folder / 'own.py'}:own"}
    return replace(run, own=OwnFunctions(place, place))


@pytest.mark.parametrize(
    ("body", "result", "says"),
    [
        ("assert run.server('n1').x == 1", True, ""),
        ("assert [server.up for server in run.servers()] == [True, False, True]", True, ""),
        ("yield from ()", True, ""),
        ("assert run.server('n1').x == 2, 'x is off'", False, "x is off"),
        ("assert run.server('n1').x == 2", False, "x == 2 (own.py:3)"),
        ("yield from (); return False", False, "own does not hold"),
        ("yield from (); return Violation(text='at last')", False, "at last"),
        ("return False", False, "own does not hold"),
        ("return Verdict(valid=False, checked=1, reason='no')", False, "no"),
        ("yield Violation(text='first', time_ns=5); run.server('n2').x", False, "first"),
        ("run.server('n2').x", "unknown", "n2 is down"),
        ("getattr(run.server('n2'), 'x', 0)", "unknown", "n2 is down"),
        ("run.server('n3').x", "unknown", "was not recorded"),
        ("assert all(operation.value for operation in run.history)", "unknown", "no operations"),
        ("raise MissingData('too short')", "unknown", "too short"),
        ("run.server('n1').y", "error", "has no attribute 'y'"),
        ("run.events('NodeStoped')", "error", "did you mean NodeStopped"),
        ("return 0", "error", "it gave 0"),
        ("return ['order1']", "error", "it gave ['order1']"),
        ("raise SystemExit(0)", "error", "SystemExit"),
        ("return Verdict(valid='yes', checked=1)", "error", "ValidationError"),
    ],
)
def test_the_result_of_a_check(tmp_path, body, result, says):
    verdict = own_verdict("own", with_function(tmp_path, body))
    assert ("error" if is_error(verdict) else verdict.valid) == result
    assert says in verdict.reason
    assert bool(verdict.violations) == (result is False)


@pytest.mark.parametrize(("body", "value"), [("return 2", 2), ("return 0.5", 0.5), ("return None", None)])
def test_a_metric_is_a_number(tmp_path, body, value):
    assert own_value("own", with_function(tmp_path, body)) == value


@pytest.mark.parametrize("body", ["return '2'", "return float('nan')", "assert False", "return 10**400"])
def test_anything_else_is_an_error_of_the_metric(tmp_path, body):
    assert own_value("own", with_function(tmp_path, body)).startswith("the metric has an error")


class Ballot(NamedTuple):
    number: int


@dataclass(frozen=True)
class Lease:
    owner: str


@pytest.mark.parametrize(
    "value", [{(1, "a"): {2, 3}}, {"$set": [1]}, {1: b"x"}, [(), None, math.inf, 1 << 80], Ballot(1), [Lease("a")]]
)
def test_the_final_state_equals_the_servers(value):
    assert server_with(x=value).x == value


def test_objects_keep_their_attributes():
    server = server_with(queue=deque([Lease("a")]), ballot=Ballot(2), up=7)
    assert (server.queue[0].owner, server.ballot.number, server["up"]) == ("a", 2, 7)


def test_what_cannot_be_recorded_is_missing_and_spares_the_rest():
    circle = []
    circle.append(circle)
    server = server_with(circle=circle, price=Decimal(1), x=1)
    assert server.x == 1
    for name in ("circle", "price"):
        with pytest.raises(MissingData):
            getattr(server, name)


def test_a_crash_clears_a_gauge_and_keeps_a_counter():
    first = [(1, 0, GaugeSet("depth", 9)), (1, 0, CounterAdded("sent", 2)), (2, 1, GaugeSet("depth", 4))]
    meters = meters_of(recording(*first, (3, 0, NodeStopped()), (6, 0, CounterAdded("sent", 1))))
    assert meters["sent"].readings == [(1, "n1", 2), (6, "n1", 3)]
    assert [meters["sent"].value(since_ns) for since_ns in (0, 5, 7)] == [3, 1, 0]
    assert [meters["depth"].value(since_ns) for since_ns in (0, 2, 5)] == [9, 9, 4]


@pytest.mark.parametrize(("name", "amount"), [("a b", 1), ("sent", -1), ("sent", math.nan), ("sent", "1")])
def test_a_counter_refuses_what_it_cannot_record(name, amount):
    with pytest.raises(ValueError, match=name):
        Meters().count(name, amount)


@pytest.mark.parametrize("base", ["Enum", "IntEnum"])
def test_a_check_gets_the_members_of_its_own_enums(tmp_path, base):
    body = "assert run.server('n1').job is State.DONE and State.DONE in run.server('n1').seen"
    run = with_function(tmp_path, f"{body}\nimport enum\nState = enum.{base}('State', 'OPEN DONE')")
    done = getattr(enum, base)("State", "OPEN DONE").DONE
    state = final_state(SimpleNamespace(job=done, seen={done}))
    assert own_verdict("own", replace(recording((9, 0, state)), own=run.own)).valid is True


def test_a_member_of_an_unknown_enum_is_found_in_a_set():
    done = enum.Enum("State", "OPEN DONE").DONE
    assert done in server_with(seen={done}).seen


def test_containers_behave_as_on_the_server():
    server = server_with(runs=Counter("aab"), owners=defaultdict(list), queue=deque([1]))
    assert (server.runs["z"], server.runs.most_common(1), server.owners["z"]) == (0, [("a", 2)], [])
    assert server.queue == deque([1])


def test_a_check_that_exhausts_an_iterator_has_an_error(tmp_path):
    assert is_error(own_verdict("own", with_function(tmp_path, "next(iter(()))")))
