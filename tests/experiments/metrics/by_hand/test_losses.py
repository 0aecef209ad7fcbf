"""What is lost and what only lags, by the final reads of three servers. Times are in ms."""

import random

import pytest
from msgspec.structs import replace
from support.histories.final_reads import SERVERS, operation, recording

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.streams import HighWatermark
from splitbrain.actors.settings import MS
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics import measure, measure_with_reasons
from splitbrain.experiments.measure.metrics.losses.account import _have_diverged
from splitbrain.experiments.measure.metrics.losses.records import lost_in_partition
from splitbrain.experiments.measure.recording import Observed
from splitbrain.experiments.measure.recording.recording import ServiceInfo
from splitbrain.experiments.results.harms.losses.lost_writes import losses_of


def writes(function):
    return [operation(number, function, 100 * number, 100 * number + 10, value=number) for number in (1, 2, 3)]


def run_of(model, function, results, leaders=()):
    """Each of `leaders` is a server and its term. None of them learns that it was replaced."""
    run = recording(writes(function), results)
    elected = [Observed(at * MS, server, RoleChanged("leader", term)) for at, (server, term) in enumerate(leaders)]
    return replace(run, models={"w": model}, events=[*elected, *run.events])


def of_set(results, leaders=()):
    return measure(run_of("linearizable-set", "add", results, leaders))


def test_a_write_that_some_server_returns_only_lags():
    metrics = of_set([(1, 2), (1,), ()])
    assert metrics["writes_lost"] == 1
    assert metrics["writes_lagging"] == 2
    assert metrics["writes_missing"] == 3


@pytest.mark.parametrize(
    ("leaders", "lost", "lagging"),
    [
        pytest.param([(0, 1)], 0, 2, id="the standbys lag"),
        pytest.param([(0, 1), (1, 2)], 2, 0, id="the primary was deposed"),
        pytest.param([(1, 2), (0, 1)], 2, 0, id="it restarted with its old term"),
        pytest.param([(0, 1), (1, 1)], 2, 0, id="the terms are equal"),
    ],
)
def test_a_copy_on_a_deposed_primary_saves_no_write(leaders, lost, lagging):
    metrics = of_set([(1, 2, 3), (1,), (1,)], leaders)
    assert (metrics["writes_lost"], metrics["writes_lagging"]) == (lost, lagging)


def test_servers_that_have_diverged_without_a_known_leader_leave_the_losses_unknown():
    metrics, reasons = measure_with_reasons(run_of("linearizable-set", "add", [(1, 2), (1, 3), (1, 3)]))
    assert (metrics["writes_lost"], metrics["writes_lagging"]) == (None, 2)
    assert "whose copy will last" in reasons["writes_lost"]


def test_servers_have_diverged_also_if_each_lacks_the_writes_of_another_key():
    first, second, _ = writes("add")
    lagging = [(replace(first, key="a"), (0,)), (replace(second, key="b"), (1, 2))]
    assert _have_diverged(lagging, run_of("linearizable-set", "add", [(), (), ()]))


def test_a_silent_server_leaves_the_losses_unknown():
    assert of_set([(1, 2), None, (1, 2)])["writes_lost"] is None


def test_each_kind_of_item_is_lost_or_lags():
    metrics = measure(run_of("carts", "add", [((1, 2),), ((1,),), ((1,),)]))
    assert metrics["items_lost"] == 1
    assert metrics["items_lagging"] == 1
    metrics = measure(run_of("messages", "send", [(1, 2), (1,), ()]))
    assert metrics["lost_messages"] == 1
    assert metrics["messages_lagging"] == 2
    metrics = measure(run_of("orders", "add", [((1, 2), (1, 2)), ((1, 2), (2,)), ((1,), ())]))
    assert metrics["orders_lost"] == 1
    assert metrics["orders_lagging"] == 1
    assert metrics["events_lost"] == 0
    assert metrics["events_lagging"] == 1


def test_a_write_that_the_last_one_replaced_unseen_is_lost_and_overwritten():
    puts = [replace(put, value=(put.value,)) for put in writes("put")]  # none has seen another
    run = recording(puts, [(2,)] * 3)
    history = [replace(call, function="get") if call.function == "read" else call for call in run.history]
    known_of = {"n": ServiceInfo((), (), keeps_last_write=True)}
    run = replace(run, history=history, models={"w": "siblings"}, known_of=known_of)
    metrics = measure(run)
    assert metrics["writes_lost"] == 2
    assert metrics["writes_overwritten"] == 1  # the third is newer than what the reads return
    assert [(loss.count, loss.is_overwritten) for loss in losses_of(run)] == [(2, False), (1, True)]


def test_a_loss_has_the_labels_of_the_client_that_wrote():
    run = recording(writes("add"), [(1,)] * 3)
    from_eu = [replace(call, node=SERVERS + 1) if call.value == 3 else call for call in run.history]
    replaced = [replace(write, workload="other", key="k", process=7) for write in writes("write")]
    run = replace(
        run,
        history=sorted([*from_eu, *replaced], key=lambda call: call.invoke_ns),
        topology=Topology(("us",) * (SERVERS + 1) + ("eu",), SERVERS),
        models={"w": "linearizable-set", "other": "register"},
        events=[*run.events, replace(run.events[0], node=SERVERS + 1, event=replace(run.events[0].event, reads=0))],
    )
    metrics = measure(run)
    assert (metrics["writes_lost[workload=w]"], metrics["writes_lost[workload=other]"]) == (2, 0)
    assert (metrics["writes_lost[region=us]"], metrics["writes_lost[region=eu,op=add,workload=w]"]) == (1, 1)
    assert (metrics["writes_lost_is_bound[workload=w]"], metrics["writes_lost_is_bound[workload=other]"]) == (0, 1)


@pytest.mark.parametrize("seed", range(20))
def test_the_metrics_and_the_harms_count_what_the_deciding_servers_lack(seed):
    rng = random.Random(seed)
    results = [tuple(value for value in (1, 2, 3) if rng.random() < 0.6) for _ in range(SERVERS)]
    leader = rng.choice([None, *range(SERVERS)])
    run = run_of("linearizable-set", "add", results, [] if leader is None else [(leader, 1)])
    kept = set().union(*results) if leader is None else set(results[leader])
    metrics = measure(run)
    assert (metrics["writes_lost"] or 0) == sum(loss.count for loss in losses_of(run) or ()) == 3 - len(kept)
    assert metrics["writes_lagging"] == len(kept - set(results[0]).intersection(*results))


def test_the_records_of_a_log_are_lost_if_its_last_leader_lacks_them():
    run = recording([], [])
    watermarks = [Observed(MS, 0, HighWatermark(0, 1, 9, 9)), Observed(2 * MS, 1, HighWatermark(0, 2, 4, 4))]
    assert measure(replace(run, events=[*watermarks, *run.events]))["records_lost"] == 5


@pytest.mark.parametrize(
    ("watermarks", "lost"),  # each is a leader, its epoch, its high watermark and its end
    [
        ([(0, 1, 100, 100), (1, 2, 70, 90), (0, 1, 120, 120), (1, 2, 200, 200), (0, 1, 125, 130)], 125 - 90),
        ([(0, 1, 100, 115), (1, 2, 70, 110), (0, 1, 105, 115)], 0),
        ([(0, 1, 100, 115), (1, 2, 70, 110), (0, 1, 115, 115)], 115 - 110),
        pytest.param([(0, 1, 100, 100), (1, 2, 20, 20), (0, 3, 100, 100)], 0, id="it returns with its log"),
        pytest.param([(0, 1, 100, 100), (1, 2, 20, 20), (1, 2, 25, 25), (0, 3, 100, 100)], 5, id="and drops others"),
        pytest.param([(0, 1, 100, 100), (1, 2, 20, 20), (0, 3, 20, 20)], 80, id="it had truncated its log"),
        pytest.param([(0, 1, 100, 100), (1, 2, 20, 20), (1, 2, 150, 150), (0, 3, 150, 150)], 80, id="and caught up"),
        pytest.param([(0, 1, 100, 100), (0, 1, 60, 60), (0, 1, 70, 70)], 40, id="it lost its disk's cache"),
    ],
)
def test_a_partition_has_lost_the_committed_records_that_are_not_in_its_last_log(watermarks, lost):
    assert lost_in_partition((leader, HighWatermark(0, *rest)) for leader, *rest in watermarks) == lost
