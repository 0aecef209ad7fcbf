"""`delivered` tells a backlog from a loss, even in a run without final reads."""

import pytest
from msgspec.structs import replace
from support.histories.made import operation
from support.plans.without_final import found_without_final_reads

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.service import Service
from splitbrain.actors.services.log.consumer import Consumer, GroupSettings
from splitbrain.experiments.measure.checkers.final_state.delivered import delivered
from splitbrain.experiments.measure.recording import Observed

pytestmark = pytest.mark.costly


def verdict_of(*, settle_s, chaos=(), check="delivered", record="events", **worker):
    """A consumer needs about 4 s for what comes in the first second."""
    phases = [{"for": "1s", "rate": "100/s"}, {"for": f"{settle_s}s", "rate": "10/s"}]
    file = {
        "name": "backlog",
        "services": {
            "shop": {"sender": {}},
            "log": {"nodes": 3, "broker": {}},
            "keeper": {"keeper": {}},
            "consumer": {"worker": {"work": "40ms", "group": {"faster": 10}, **worker}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "phases": phases, "settle": f"{settle_s}s"}},
        "duration": f"{1 + settle_s}s",
        "seed": 1,
        "chaos": list(chaos),
        "check": [check],
        "record": record,
    }
    return found_without_final_reads(file).verdicts[check]


@pytest.mark.parametrize(("settle_s", "valid"), [(1, "unknown"), (6, True)])
def test_a_backlog_is_no_loss(settle_s, valid):
    verdict = verdict_of(settle_s=settle_s)
    assert verdict.valid == valid
    assert ("final.wait" in verdict.reason) == (valid == "unknown")


def test_what_a_crash_took_is_lost():
    crash = {"at": "2s", "crash": {"nodes": "consumer"}, "for": "100ms", "max_affected": "all"}
    verdict = verdict_of(settle_s=8, commit="before", chaos=[crash])
    assert verdict.valid is False


@pytest.mark.parametrize(("settle_s", "valid"), [(4, "unknown"), (14, True)])
def test_what_waits_for_the_session_of_a_crashed_consumer_is_no_loss(settle_s, valid):
    """With Kafka's times that takes 10 s, in which no message has an effect."""
    restart = {"at": "500ms", "restart": {"nodes": "consumer"}, "max_affected": "all"}
    verdict = verdict_of(settle_s=settle_s, chaos=[restart], work="1ms", group={})
    assert verdict.valid == valid


def test_what_waits_behind_copies_is_no_loss():
    """The consumer begins again after its last commit, and the inbox ignores all that it gets until the end."""
    restart = {"at": "9s", "restart": {"nodes": "consumer"}, "max_affected": "all"}
    verdict = verdict_of(settle_s=10, chaos=[restart], work="100ms", commit_every="50s")
    assert verdict.valid == "unknown"


def crash_of_the_consumer(at, lasts):
    return {"at": at, "crash": {"nodes": "consumer"}, "for": lasts, "max_affected": "all"}


def test_the_sender_alone_is_judged_by_what_all_services_did():
    assert verdict_of(settle_s=1, check="delivered of shop").valid == "unknown"
    loses = {"commit": "before", "chaos": [crash_of_the_consumer("2s", "100ms")]}
    assert verdict_of(settle_s=8, check="delivered of shop", **loses).valid is False


@pytest.mark.parametrize(
    "how",
    [
        {"chaos": [crash_of_the_consumer("100ms", "100ms")], "group": {}, "commit_every": "5s", "work": "500ms"},
        {"chaos": [crash_of_the_consumer("500ms", "2500ms")], "work": "1ms"},
        {"work": "5s", "at_once": 10, "commit": "before"},
        {"record": "history"},
    ],
    ids=["crash before the first commit", "evicted without a successor", "committed and in work", "no events"],
)
@pytest.mark.sampled(every=2)
def test_what_no_consumer_has_worked_through_is_no_loss(how):
    verdict = verdict_of(settle_s=2, **how)
    assert verdict.valid == "unknown"


def judged(services, chaos, *, settle_s, rate="20/s", seed=1):
    """The verdict after a second of messages."""
    file = {
        "name": "waiting",
        "services": {**services, "inbox": {"inbox": {}}},
        "workload": {"messages": {"clients": 20, "rate": rate, "settle": f"{settle_s}s"}},
        "duration": f"{1 + settle_s}s",
        "seed": seed,
        "chaos": [step | {"max_affected": "all"} for step in chaos],
        "check": ["delivered"],
    }
    return found_without_final_reads(file).verdicts["delivered"].valid


@pytest.mark.parametrize("front", [{}, {"shop": {"forwarder": {}}}], ids=["directly", "by a forwarder"])
@pytest.mark.parametrize(
    ("queue", "down", "valid"),
    [
        ({"queue": {"visibility": "30s"}}, "10ms", "unknown"),
        ({"queue": {"visibility": "30s"}, "nodes": 3}, "10ms", "unknown"),
        ({"queue": {"visibility": "1s"}}, "6s", "unknown"),
        ({"queue": {"visibility": "1s"}}, "10ms", True),
        ({"queue": {"visibility": "1s", "most_receives": 1}}, "10ms", False),
        ({"queue": {"visibility": "1s", "most_receives": 1}, "nodes": 3}, "10ms", False),
    ],
    ids=["hidden", "hidden in a group", "no handler", "received again", "dead letter", "dead letter in a group"],
)
@pytest.mark.sampled(every=5)
def test_what_a_queue_still_holds_is_no_loss(front, queue, down, valid):
    services = {**front, "queue": queue, "handler": {"handler": {"work": "100ms"}}}
    crash = {"at": "900ms", "crash": {"nodes": "handler"}, "for": down}
    verdict = judged(services, [crash], settle_s=6)
    assert verdict == valid


class Audit(Service):
    """A second group, which reads all records and does nothing."""

    def start(self):
        self.spawn(self.read(Consumer(self, "log", "audit", GroupSettings(faster=100))))

    async def read(self, consumer):
        while True:
            await consumer.poll()


LOG = {"shop": {"sender": {}}, "log": {"broker": {"replicas": 1, "min_in_sync": 1}}, "keeper": {"keeper": {}}}
AUDIT = {"audit": {"use": f"{__file__}:Audit"}}


@pytest.mark.parametrize(
    "fault",
    [
        {"crash": {"nodes": "consumer"}},
        {"pause": {"nodes": "consumer"}},
        {"partition": {"isolate": "consumer"}},
        {"loss": {"nodes": "consumer", "peers": "keeper", "share": "100%"}},
    ],
    ids=["crashed", "paused", "isolated", "without the keeper"],
)
@pytest.mark.sampled(every=2)
def test_what_only_another_group_has_fetched_is_no_loss(fault):
    """The worker is slow, so it hands nothing to the inbox between the last heal and the end."""
    services = LOG | AUDIT | {"consumer": {"worker": {"work": "20s"}}}
    assert judged(services, [{"at": "0s", "for": "3s", **fault}], settle_s=2) == "unknown"


@pytest.mark.parametrize("other", [AUDIT, {"more": {"worker": {"group": {"faster": 20}}}}], ids=["its own", "the same"])
def test_a_loss_is_found_beside_a_second_service_in_any_group(other):
    worker = {"commit": "before", "work": "200ms", "group": {"faster": 20}}
    services = LOG | other | {"consumer": {"worker": worker}}
    verdict = judged(services, [crash_of_the_consumer("800ms", "100ms")], settle_s=7)
    assert verdict is False


ONE_PARTITION = LOG | {"log": {"broker": {"replicas": 1, "min_in_sync": 1, "partitions": 1}}}


@pytest.mark.parametrize(("settle_s", "valid"), [(5, "unknown"), (20, True)])
def test_what_an_evicted_member_has_skipped_and_its_successor_works_on_is_no_loss(settle_s, valid):
    """The first member can't commit, so it skips all records, and fetches from the end of the log."""
    worker = {"worker": {"commit": "before", "work": "8s", "at_once": 100, "group": {"faster": 10}}}
    chaos = [
        {"at": "0ms", "pause": {"nodes": "more"}, "for": "500ms"},
        {"at": "0ms", "pause": {"nodes": "shop"}, "for": "700ms"},
        {"at": "600ms", "loss": {"nodes": "consumer", "peers": "keeper", "share": "100%"}, "for": "3s"},
    ]
    services = ONE_PARTITION | {"consumer": worker, "more": worker}
    assert judged(services, chaos, settle_s=settle_s, rate="50/s") == valid


@pytest.mark.parametrize(("settle_s", "valid"), [(3, "unknown"), (15, True)])
def test_a_late_answer_to_one_sender_hides_no_later_record_of_another(settle_s, valid):
    """The consumer has fetched all but the last record when it restarts."""
    services = ONE_PARTITION | {"shop": {"nodes": 2, "sender": {"timeout": "3s"}}, "consumer": {"worker": {}}}
    late = {"nodes": "log", "peers": "shop1", "direction": "out", "time": "400ms"}
    chaos = [{"at": "600ms", "delay": late, "for": "400ms"}, {"at": "850ms", "restart": {"nodes": "consumer"}}]
    assert judged(services, chaos, settle_s=settle_s, rate="8/s", seed=8) == valid


def test_events_may_be_given_without_their_run():
    history = [replace(operation(1, 1, function="send"), value=7), replace(operation(5, 1), result=())]
    taken = Observed(history[1].invoke_ns + 1, 0, EventTaken("7"))
    assert [delivered(history, events).valid for events in ([], [taken])] == [False, "unknown"]
