"""Faults under which real etcd 3.4.23 and its model must give the same outcome, and those outcomes."""

from typing import NamedTuple

import splitbrain
from splitbrain.actors.errors import is_answered
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.actors.settings import MS, SECOND

MODEL = {"raft": {"like": "etcd", "voters": 3}}
REAL = {"etcd": {"clock": "virtual", "voters": 3}}


class Outcome(NamedTuple):
    is_refused: bool  # whether the check refused a change, at least at first
    is_changed: bool | None  # whether the last change was done; None: the two differ, as the manual says
    is_available: bool  # at the end


def step(at_s, fault, *nodes, **keys):
    return {"at": f"{at_s}s", fault: {"nodes": list(nodes)}, "max_affected": "all", **keys}


CHANGES = {
    "add while a voter is killed": (
        [step(7, "kill", "n3", "n4"), step(8, "add_node", "n4")],
        Outcome(is_refused=True, is_changed=False, is_available=True),
    ),
    "remove the killed voter first": (
        [step(7, "kill", "n3", "n4"), step(8, "remove_node", "n3"), step(10, "add_node", "n4")],
        Outcome(is_refused=False, is_changed=True, is_available=True),
    ),
    "add before a silent voter is noticed": (
        [step(7, "power_loss", "n3", "n4"), step(8, "add_node", "n4")],
        Outcome(is_refused=False, is_changed=None, is_available=False),
    ),
    "add after a silent voter is noticed": (
        [step(4, "power_loss", "n3", "n4"), step(10, "add_node", "n4")],
        Outcome(is_refused=True, is_changed=False, is_available=True),
    ),
    "a dead new voter counts": (
        [step(7, "kill", "n4"), step(8, "add_node", "n4"), step(10, "kill", "n3")],
        Outcome(is_refused=False, is_changed=True, is_available=False),
    ),
    "remove a healthy voter while another is killed": (
        [step(7, "kill", "n3"), step(8, "remove_node", "n2")],
        Outcome(is_refused=True, is_changed=False, is_available=True),
    ),
    "add soon after a restart": (
        [step(6, "kill", "n3", **{"for": "1s"}), step(8, "add_node", "n4")],
        Outcome(is_refused=True, is_changed=True, is_available=True),
    ),
    "replace a killed voter": (
        [step(7, "kill", "n3"), {"at": "8s", "replace_node": {"nodes": "n3", "by": "n4"}, "max_affected": "all"}],
        Outcome(is_refused=False, is_changed=True, is_available=True),
    ),
}


def recorded(system, chaos, store, *, rate="10/s", seed=1):
    """A run of four servers, in which n1 leads from 3 s on."""
    experiment = {
        "name": "etcd-case",
        "cluster": {"nodes": 4, "transport": "tcp", "tcp_timeout": "5s"},
        "system": system,
        "workload": {"register": {"rate": rate, "timeout": "2s"}},
        "seed": seed,
        "duration": "18s",
        "chaos": [{"at": "3s", "transfer": {"to": "n1"}}, *chaos],
        "check": ["linearizable"],
    }
    (run,) = splitbrain.run(experiment, store=store).runs
    assert run.verdicts["linearizable"].valid
    return run.recording()


def assert_change_ends_as_listed(system, case, store):
    chaos, expected = CHANGES[case]
    recording = recorded(system, chaos, store)
    ends = [one.event for one in recording.events if 4 * SECOND < one.time_ns < 18 * SECOND]
    refusals = [end for end in ends if isinstance(end, CommandRefused)]
    changes = sum(not {"kill", "power_loss"} & set(one) for one in chaos)
    assert expected == Outcome(
        is_refused=any("unhealthy" in end.reason or "connected" in end.reason for end in refusals),
        is_changed=None if expected.is_changed is None else CommandDone(changes) in ends,
        is_available=any(
            one.outcome == "ok" and 14 * SECOND < one.invoke_ns < 15.5 * SECOND for one in recording.history
        ),
    )


def reads_failed_by_new_leaders(system, store):
    """In a crash loop of all servers. A read that is under way at a kill fails in another way."""
    loop = {"start": "6s", "every": "2500ms", "count": 4, "for": "200ms", "kill": {"nodes": "all"}}
    errors = [one.error or "" for one in recorded(system, [loop], store).history if one.invoke_ns > 4 * SECOND]
    return sum("leader" in error for error in errors)


def during_failed_transfer(system, store, **keys):
    """The reads and the writes that begin in the three seconds after a transfer, at 8 s, to a server that is dead."""
    chaos = [step(6, "kill", "n3"), {"at": "8s", "transfer": {"to": "n3"}, "allow_empty": True}]
    history = recorded(system, chaos, store, rate="60/s", **keys).history
    operations = [one for one in history if 8 * SECOND + 20 * MS < one.invoke_ns < 11 * SECOND]
    return [one for one in operations if one.function == "read"], [one for one in operations if one.function != "read"]


def assert_failed_transfer_drops_writes_for_a_second(system, store, seed):
    """The leader gives up after ten ticks. Until then it fails its own clients' writes, and ignores forwarded ones."""
    reads, writes = during_failed_transfer(system, store, seed=seed)
    assert all(one.outcome == "ok" for one in reads)
    meanwhile = [one for one in writes if one.invoke_ns < 8 * SECOND + 880 * MS]
    told = [one for one in meanwhile if "dropped" in (one.error or "")]
    untold = [one for one in meanwhile if one not in told]
    assert max(one.ended_ns - one.invoke_ns for one in told) < 50 * MS
    assert {one.error for one in untold} == {"timed-out"}
    assert all(is_answered(one) for one in writes if one.invoke_ns > 9 * SECOND + 20 * MS)
