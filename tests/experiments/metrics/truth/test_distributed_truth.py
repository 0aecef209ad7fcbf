"""Metrics of transactions over several services against the rows that the services hold."""

from collections import Counter
from statistics import median_high

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.events.distributed import Decided, Promised
from splitbrain.actors.services.distributed.accounts import PROMISE, Accounts
from splitbrain.actors.services.distributed.inbox import TAKEN, Inbox
from splitbrain.actors.services.distributed.outbox import ORDER, Outbox
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.workloads.transfers import Transfers

COVERS = (
    *("blocked_max_ms", "partial_reads", "compensations", "event_lag_p50_ms", "event_lag_max_ms"),
    *("events_lost", "events_phantom", "events_doubled"),
)
GROUP = {"raft": {"election_timeout": "60ms..120ms", "heartbeat": "15ms"}}


def bank(coordinator, *, nodes=1, **more):
    accounts = {"nodes": nodes, "accounts": {"ask_after": "50ms"} | (GROUP if nodes > 1 else {})}
    transfers = {"places": ["east", "west", "north"], "customers": 3, "most": 80, "rate": "150/s", "timeout": "200ms"}
    services = {"bank": {coordinator: {"timeout": "50ms"}}, "east": accounts}
    services |= {place: {"accounts": {"ask_after": "50ms"}} for place in ("west", "north")}
    return {"services": services, "workload": {"transfers": transfers}, "duration": "900ms"} | more


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_a_promise_blocks_until_the_next_leader_of_its_participant_knows_the_decision(fault):
    spied, held_ms = Spied(), Counter()

    def look():
        rows = [(max(spied.actors("east").values(), key=lambda one: one.raft.commit).records.rows, "east")]
        rows += [(actor.rows, place) for place in ("west", "north") for actor in spied.actors(place).values()]
        held_ms.update((place, key) for those, place in rows for key in those if key.startswith(PROMISE))

    chaos = [
        {"at": "300ms", "partition": {"isolate": "bank", "direction": "in"}, "for": "100ms"},
        {"at": "330ms", "crash": {"nodes": "bank"}, "for": "60ms"},
        {"at": "340ms", fault: {"nodes": "leader of east"}, "for": "200ms"},
    ]
    metrics = spied.run(bank("two-phase-commit", nodes=3, chaos=chaos), each_ms=look)
    promised = {one.event.transaction: one.node for one in of_kinds(spied.recording.events, Promised) if one.node < 4}
    decided = (one for one in of_kinds(spied.recording.events, Decided) if one.node < 4)
    assert any(promised[one.event.transaction] != one.node for one in decided), "a promise outlasts its leader"
    assert metrics["blocked_max_ms"] == pytest.approx(max(held_ms.values()), abs=5)


@pytest.mark.costly
def test_blocking_in_the_warm_up_does_not_count():
    chaos = [{"at": "50ms", "partition": {"isolate": "bank", "direction": "in"}, "for": "100ms"}]
    cold, warm = (
        Spied().run(bank("two-phase-commit", chaos=chaos, warm_up=up, duration="500ms")) for up in ("0s", "300ms")
    )
    assert warm["blocked_max_ms"] < 10 < 50 <= cold["blocked_max_ms"]


def test_compensations_are_the_steps_undone_and_partial_reads_those_that_miss_money():
    spied, undone = Spied(), []

    def on_write(accounts, rows):
        request = accounts.request.command
        if request.function == "undo" and any(key.startswith("balance/") for key in rows):
            undone.append(spied.now_ns)

    spied.before(Accounts, "write", on_write)
    chaos = [{"at": "400ms", "pause": {"nodes": "west"}, "for": "30ms"}]
    metrics = spied.run(bank("saga", warm_up="300ms", chaos=chaos))
    assert len(undone) > metrics["compensations"] == sum(at_ns >= 300 * MS for at_ns in undone) > 0
    reads = [one for one in spied.recording.history if one.function == "read" and one.intended_ns >= 300 * MS]
    totals = [sum(dict(one.result).values()) for one in reads if one.outcome == "ok"]
    assert metrics["partial_reads"] == sum(total != 300 for total in totals) > 0


class TwoOfThree(Transfers, frozen=True):
    """Reads only some of the accounts that transfers change."""

    def read(self, key):
        return Call("read", key, super().read(key).value[:2])


def test_reads_of_accounts_whose_total_may_change_show_no_partial_transfers():
    spied, document = Spied(), bank("two-phase-commit", duration="200ms")
    document["workload"] = {"use": f"{__file__}:TwoOfThree", **document["workload"]["transfers"]}
    assert spied.run(document)["partial_reads"] is None
    assert "a whole transfer changes the total" in spied.reasons["partial_reads"]


def shops(publish, *, inboxes="ab", knows_copies=True, **more):
    services = {}
    for name, inbox in zip("ab", inboxes, strict=True):
        services[name] = {"outbox": {"to": f"in-{inbox}", "publish": publish, "poll": "20ms", "timeout": "30ms"}}
        services[f"in-{inbox}"] = {"inbox": {"knows_copies": knows_copies}}
    orders = {"rate": "100/s", "clients": 2, "timeout": "100ms", "settle": "2500ms"}
    workloads = [{"name": f"of-{name}", "service": name, "orders": orders | {"rate": "40/s"}} for name in "ab"]
    return {"services": services, "workload": workloads, "duration": "3100ms"} | more


CUT = [{"at": "100ms", "partition": {"isolate": "in-a"}, "for": "150ms"}]
DEAF = [{"at": "100ms", "partition": {"isolate": "in-a", "direction": "out"}, "for": "150ms"}]


def test_the_lag_of_events_is_that_of_their_rows_after_the_warm_up():
    spied, kept_ns, lags_ms = Spied(), {}, []
    spied.before(Outbox, "keep", lambda _, event, answer: kept_ns.update({event[1]: spied.now_ns}))

    def on_write(_, rows):
        lags_ms.extend((spied.now_ns - kept_ns[order]) / MS for order in rows.values() if kept_ns[order] >= 350 * MS)

    spied.before(Inbox, "write", on_write)
    metrics = spied.run(shops("polling", chaos=CUT, warm_up="350ms"))
    assert metrics["event_lag_p50_ms"] == pytest.approx(median_high(lags_ms), abs=2)  # events wait for the disk
    assert metrics["event_lag_max_ms"] == pytest.approx(max(lags_ms), abs=2)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("publish", "chaos", "wrong"), [("after", CUT, "lost"), ("before", DEAF, "phantom"), ("log", DEAF, "doubled")]
)
def test_wrong_events_are_those_that_the_rows_show_in_the_end(publish, chaos, wrong):
    spied = Spied()
    metrics = spied.run(shops(publish, chaos=chaos, knows_copies=False, warm_up="300ms", final={}))
    orders = {order for name in "ab" for one in spied.actors(name).values() for _, (_, order) in one.under(ORDER)}
    inboxes = [one for name in "ab" for one in spied.actors(f"in-{name}").values()]
    events = Counter(order for one in inboxes for _, order in one.under(TAKEN))
    truth = {"lost": orders - set(events), "phantom": set(events) - orders, "doubled": events - Counter(set(events))}
    assert {name: metrics[f"events_{name}"] for name in truth} == {name: len(those) for name, those in truth.items()}
    assert truth[wrong]


def test_there_is_no_longest_lag_while_an_event_is_overdue():
    spied = Spied()
    metrics = spied.run(shops("after", chaos=CUT, final={}))
    assert metrics["event_lag_max_ms"] is None
    assert f"the events of {metrics['events_lost']} of" in spied.reasons["event_lag_max_ms"]


def test_the_events_of_another_outbox_are_no_phantoms():
    spied = Spied()
    assert spied.run(shops("log", inboxes="aa", final={}))["events_phantom"] is None
    assert "a and b" in spied.reasons["events_phantom"]
