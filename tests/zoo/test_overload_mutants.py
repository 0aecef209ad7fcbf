"""Wrong cures: each is caught by a story that the right code passes."""

from typing import Any

import pytest
from support.fabrics.fake_node import tell
from support.fabrics.scenario import simulate
from support.fabrics.served import CLIENT, answers, open_calls, reply, served
from support.fabrics.shop import services_setup

from splitbrain.actors.request import Command, TimedRequest
from splitbrain.actors.services.hot_keys.likes import Likes, LikesSettings
from splitbrain.actors.services.hot_keys.shard import Shard
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.services.web import Web
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Retry
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.measure.workloads.calls import Calls


def write(service: Any, process: int, left_ns: int = 10 * SECOND) -> None:
    """A client has a value changed, for which the database is asked first."""
    tell(service, CLIENT, TimedRequest(Command(process, 1, "write", "k", 1), left_ns))


def broken(kind: type[Web]) -> tuple[Any, Any]:
    """A web server that has rested from a database which did not answer, and its node."""
    service, node = served(kind, breaker=True, timeout_ns=50 * MS)
    for process in range(10):
        write(service, process)
    node.fire(service, "deadline")
    node.clock_ns += 2 * SECOND
    node.forget()
    return service, node


def breaker_stays_open(kind: type[Web]) -> bool:
    service, node = broken(kind)
    write(service, 11)
    reply(service, node)
    node.forget()
    write(service, 12)
    write(service, 13)
    return len(open_calls(node)) < 2


def breaker_opens_wide(kind: type[Web]) -> bool:
    service, node = broken(kind)
    for process in range(11, 20):
        write(service, process)
    return len(open_calls(node)) > 1


def deadline_measured_anew(kind: type[Web]) -> bool:
    service, node = served(kind, deadlines=True)
    write(service, 1, 30 * MS)
    node.clock_ns = 20 * MS
    reply(service, node)
    return [request.left_ns for _, request in node.sent(TimedRequest)] != [30 * MS, 10 * MS]


def codel_fears_bursts(kind: type[Web]) -> bool:
    """Every 50 ms three requests come at once, and the last of them waits for 24 ms."""
    service, node = served(kind, codel="requests", workers=1)
    for burst in range(20):
        for process in range(3):
            write(service, 3 * burst + process)
        for _ in range(6):  # a write asks twice
            node.clock_ns += 6 * MS
            reply(service, node)
        node.clock_ns += 14 * MS
    return any(error is not None for error, _ in answers(node))


def budget_never_spent(kind: type[Web]) -> bool:
    service, node = served(kind, retry=Retry(attempts=2, after_ns=10 * MS, budget=0.1))
    for process in range(30):
        write(service, process)
    node.fire(service, "retry")
    return len(open_calls(node)) > 40


def refuses_what_is_done(kind: type[Web]) -> bool:
    """A retry of a request waits behind it until its caller has given up."""
    service, node = served(kind, deadlines=True, workers=1)
    write(service, 1, 10 * MS)
    node.clock_ns = MS
    write(service, 1, 9 * MS)
    node.clock_ns = 9 * MS
    reply(service, node)
    node.clock_ns = 11 * MS
    reply(service, node)
    return [error for error, _ in answers(node)] != [None]


def salts_in_silence(kind: type[Likes]) -> bool:
    """Whether the shards' own count of a hot key, which readers get, is lower than it was before."""
    parts = (("likes", 2, kind, LikesSettings(cure="salt")), ("shard", 4, Shard, ProtectedSettings()))
    load = Calls(clients=50, rate=400, keys=1, mix={"like": 0.8, "read": 0.2}, timeout_ns=SECOND)
    history = [one for one in simulate(services_setup(parts, load)).recording.history if one.outcome == "ok"]
    likes_ns = [one.return_ns for one in history if one.function == "like"]
    reads = [one for one in history if one.function == "read"]
    return any(one.result < sum(time_ns < one.invoke_ns for time_ns in likes_ns) for one in reads)


STORIES = {
    ("web", "breaker-stays-open"): breaker_stays_open,
    ("web", "breaker-opens-wide"): breaker_opens_wide,
    ("web", "deadline-measured-anew"): deadline_measured_anew,
    ("web", "codel-fears-bursts"): codel_fears_bursts,
    ("web", "budget-never-spent"): budget_never_spent,
    ("web", "refuses-what-is-done"): refuses_what_is_done,
    ("likes", "salts-in-silence"): salts_in_silence,
}


def test_every_mutant_has_a_story():
    assert set(STORIES) == {(system, mutant) for system in ("web", "likes") for mutant in MUTANTS[system]}


@pytest.mark.parametrize(("system", "mutant"), STORIES)
def test_a_story_accuses_the_mutant_and_not_the_right_code(system, mutant):
    accuses = STORIES[system, mutant]
    assert not accuses({"web": Web, "likes": Likes}[system])
    assert accuses(MUTANTS[system][mutant])
