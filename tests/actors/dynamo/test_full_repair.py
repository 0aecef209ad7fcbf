"""After a repair, all owners of the server's keys hold the same copies; one that can't finish says so."""

from collections import defaultdict
from random import Random

import pytest
from support.laws.experiment import run

from splitbrain.actors.events.replicas import Held
from splitbrain.actors.operator import CommandDone
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.measure.checkers.internal.commands import commands, undone_commands
from splitbrain.experiments.measure.recording import of_kinds

NO_OTHER_REPAIR = {"anti_entropy": "none", "read_repair": "none", "hinted_handoff": False, "quorum": "strict"}
WRITES = {"keys": 100, "phases": [{"for": "2s", "rate": "80/s"}, {"for": "60s", "rate": "0/s"}]}
SLOW = {"at": "3s", "for": "9s", "delay": {"nodes": "n1", "peers": "n2", "time": "200ms"}}
REPAIR = {"at": "4s", "repair": "n1"}


def recorded(*chaos, settings=None, **keys):
    document = {
        "name": "repair",
        "cluster": {"nodes": 3},
        "system": {"dynamo": NO_OTHER_REPAIR | {"w": 1, "r": 1, "partitions": 4, "batch": 4} | (settings or {})},
        "workload": {"register": WRITES},
        "duration": "40s",
        "chaos": list(chaos),
    }
    return run(document | keys).recording


def diverged(recording, until_s):
    """The keys that lack three equal copies at that time, by the replicas' own events."""
    copies = defaultdict(dict)
    for held in of_kinds(recording.events, Held):
        if held.time_ns < until_s * SECOND:
            copies[held.event.key][held.node] = held.event.fingerprint
    return [key for key, marks in copies.items() if len(marks) != 3 or len(set(marks.values())) > 1]


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(20))
def test_a_repair_leaves_three_equal_copies_of_each_key(seed):
    draws = Random(seed)
    nodes, noise = draws.choice([3, 5]), draws.choice(["loss", "duplicate"])
    settings = {"batch": draws.choice([1, 4, 64]), "conflicts": draws.choice(["lww", "dvv"]), "timeout": "200ms"}
    recording = recorded(
        {"at": "0s", "for": "2500ms", "loss": {"nodes": "all", "peers": "all", "share": "40%"}},
        {"at": "3s", noise: {"nodes": "all", "share": "5%"}},
        {"at": "4s", "repair": "random" if nodes == 3 else "all"},
        settings=settings | {"detector": "none", "sync_every": draws.choice(["0s", "10s"])},
        cluster={"nodes": nodes},
        duration="15s",
        seed=seed,
    )
    assert diverged(recording, 4)
    assert not diverged(recording, 15)
    assert not list(undone_commands(recording))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("step", "why"),
    [
        ({"at": "3900ms", "for": "30s", "crash": "n2"}, "a replica of its keys is down"),
        ({"at": "4500ms", "restart": "n1"}, "it restarted during the repair"),
        ({"at": "4s", "remove_node": "n4"}, "the ring changed"),
        ({"at": "4500ms", "for": "1s", "wipe": "n1"}, "was not done when n1 stopped"),
    ],
)
def test_a_repair_that_does_not_finish_says_why(step, why):
    settings = {"batch": 1, "partitions": 1, "partitioner": "modulo"}  # n1 to n3 own all keys
    recording = recorded(SLOW, REPAIR, step, settings=settings, cluster={"nodes": 4}, duration="45s")
    (undone,) = undone_commands(recording)
    assert why in undone.why
    assert commands(recording).valid is not False


def test_a_stop_ends_only_the_repair_of_that_server():
    wipes = ({"at": "4100ms", "for": "100ms", "wipe": "n1"}, {"at": "4300ms", "for": "100ms", "wipe": "n2"})
    recording = recorded(SLOW, {"at": "4s", "repair": ["n1", "n2"]}, *wipes, duration="12s")
    reasons = [undone.why for undone in undone_commands(recording)]
    assert reasons == [f"the command (n1,n2) was not done when {server} stopped" for server in ("n1", "n2")]


def test_a_step_can_wait_for_a_repair_and_hit_its_server():
    waiting = REPAIR | {"name": "mend", "until": "each CommandDone", "for": "10s"}
    recording = recorded(SLOW, waiting, {"after": "mend", "kill": "hit by mend"}, duration="15s")
    (done,), kill = of_kinds(recording.events, CommandDone), recording.faults[-1]
    assert (kill.fault, kill.nodes, kill.injected_ns) == ("kill", (done.node,), done.time_ns)


@pytest.mark.costly
def test_a_repair_delays_requests_only_as_the_processor_dictates():
    """The 64 sessions each have one message open, so a request waits for at most 64 at each of its three hops."""

    def slowest_ms(**cluster):
        keys = {"cluster": {"nodes": 3, **cluster}, "workload": {"register": {"rate": "100/s"}}, "duration": "5s"}
        history = recorded(REPAIR, settings={"partitions": 64}, **keys).history
        return max(operation.return_ns - operation.invoke_ns for operation in history) / 1e6

    assert slowest_ms() < 10
    assert 64 / 3 < slowest_ms(cpu={"message": "1ms"}) < 64 * 3


@pytest.mark.parametrize(
    ("db", "message"), [("raft", "can't run a repair; dynamo can"), ("dynamo", "write 'all of db'")]
)
def test_a_repair_of_another_system_is_refused_when_the_file_is_read(db, message):
    services = {"app": {"raft": {}}, "db": {db: {}, "nodes": 3}}
    with pytest.raises(InvalidFile, match=message):
        run({"name": "repair", "services": services, "workload": "register", "chaos": [{"at": "1s", "repair": "all"}]})
