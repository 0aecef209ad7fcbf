"""Which writes count as lost, from histories that are written out by hand. Times are in ms."""

import pytest
from msgspec.structs import replace
from support.histories import final_reads
from support.histories.timelines import EU, TOPOLOGY, fail, info, ok, recording
from support.stores.made_harms import harm
from support.stores.made_store import PLAIN

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.last_write_wins import WriteOrder
from splitbrain.experiments.results.harms.losses.lost_writes import _may_hide_more, checks_losses, losses_of
from splitbrain.experiments.results.harms.losses.remnants import proven_remnants
from splitbrain.experiments.results.store.timeline import UserGroup


def send(at_ms, message, **fields):
    """It is acknowledged 10 ms later."""
    return ok(at_ms, 10, "send", value=message, **fields)


def with_final_reads(model, writes, results):
    """A run with a final read at each of three servers. A result of None stands for a read without an answer."""
    run = final_reads.recording(writes, results)
    return replace(run, models={"w": model}, topology=replace(run.topology, asked=("n",)))


def of_messages(history):
    """A run without a final phase."""
    return recording(history, model="messages", topology=replace(TOPOLOGY, asked=("n", "n")))


SENDS = [final_reads.operation(number, "send", 100 * number, 100 * number + 10, value=number) for number in (1, 2, 3)]
ALL_DELIVERED = {"undelivered_messages": 0}


@pytest.mark.parametrize(
    ("results", "expected"),
    [
        pytest.param([(1, 2, 3)] * 3, [], id="all have all"),
        pytest.param([(1, 3), (1, 2), (1,)], [], id="some server has each"),
        pytest.param([(1,), (1, 2), (1,)], [(1, False)], id="none has the third"),
        pytest.param([(1,), None, (1,)], [(2, True)], id="a silent server may have two"),
        pytest.param([None] * 3, [(0, True)], id="no server answers"),
    ],
)
def test_a_message_is_lost_only_if_the_final_read_of_every_server_lacks_it(results, expected):
    metrics = ALL_DELIVERED | {"lost_messages": 3}  # which the final reads overrule
    losses = losses_of(PLAIN, with_final_reads("messages", SENDS, results), metrics)
    assert [(loss.count, loss.is_unknown) for loss in losses] == expected


def test_incomplete_final_reads_do_not_prove_that_nothing_was_lost():
    assert losses_of(PLAIN, with_final_reads("messages", SENDS, [(1, 2, 3), None, (1, 2, 3)]), ALL_DELIVERED) is None


def test_the_missing_elements_of_a_set_are_lost_writes():
    adds = [replace(operation, function="add") for operation in SENDS]
    run = with_final_reads("linearizable-set", adds, [(2,)] * 3)
    (loss,) = losses_of(PLAIN, run, {})
    assert (loss.item, loss.count, loss.share) == ("write", 2, pytest.approx(2 / 3))
    (by_metric,) = losses_of(PLAIN, run, {"writes_lost_to_older": 5}, row_at=lambda at_ns: 1)
    assert (by_metric.count, by_metric.users, by_metric.acknowledged_by_row) == (5, (), ((1, 2),))


def test_a_missing_event_is_a_loss_only_if_its_order_was_kept():
    losses = losses_of(PLAIN, with_final_reads("orders", SENDS, [((1, 2), ())] * 3), {})
    assert [(loss.item, loss.count) for loss in losses] == [("order", 1), ("event", 2)]


def test_a_loss_has_the_users_times_and_rows_of_its_acknowledgements():
    lost = [send(2_000, "a"), send(2_900, "b"), send(4_000, "c")]
    kept = [send(2_500, "within"), send(2_600, "of others", node=EU), send(3_500, "between")]
    read = ok(9_000, 10, result=tuple(operation.value for operation in kept))
    run = of_messages([*lost, *kept, fail(2_700, 10, "send", value="failed"), read])
    (loss,) = losses_of(PLAIN, run, {"lost_messages": 3}, row_at=lambda at_ns: 1 if at_ns < 3_000 * MS else 2)
    assert loss.users == (UserGroup("us", "register", "send"),)
    assert [(round(begin_ms), round(end_ms)) for begin_ms, end_ms in loss.spans_ms] == [(2_010, 2_910), (4_010, 4_010)]
    assert loss.length_ms == pytest.approx(900)
    assert loss.share == 3 / 4
    assert loss.acknowledged_by_row == ((1, 2), (2, 1))


@pytest.mark.parametrize(("counted", "has_details"), [(1, False), (2, True), (3, False)])
def test_a_metric_proves_the_messages_that_an_ordinary_read_lacks_only_if_it_counts_as_many(counted, has_details):
    run = of_messages([send(2_000, "a"), send(3_000, "b"), ok(9_000, 10, result=())])
    (loss,) = losses_of(PLAIN, run, {"lost_messages": counted}, row_at=lambda at_ns: 1)
    assert (loss.count, bool(loss.users), bool(loss.acknowledged_by_row)) == (counted, has_details, has_details)


@pytest.mark.parametrize(
    ("read_ms", "result", "metrics", "expected"),
    [
        pytest.param(3_011, ("a",), ALL_DELIVERED, (), id="read after the time to settle"),
        pytest.param(3_010, ("a",), ALL_DELIVERED, None, id="read too soon"),
        pytest.param(9_000, ("a",), {"undelivered_messages": 1}, None, id="not delivered"),
        pytest.param(9_000, (), ALL_DELIVERED, None, id="missing without a proof"),
        pytest.param(9_000, 7, ALL_DELIVERED, None, id="a result of another shape"),
    ],
)
def test_only_a_late_and_complete_read_proves_that_nothing_was_lost(read_ms, result, metrics, expected):
    run = of_messages([send(2_000, "a"), ok(read_ms, 10, result=result)])
    assert losses_of(PLAIN, run, metrics) == expected


def test_a_run_without_writes_proves_nothing():
    assert losses_of(PLAIN, of_messages([ok(9_000, 10, result=())]), ALL_DELIVERED) is None


@pytest.mark.parametrize(("is_bound", "expected"), [(0, ()), (1, None)])
def test_a_set_has_lost_nothing_only_if_its_metric_is_exact(is_bound, expected):
    run = recording([ok(2_000, 10, "add", value=1), ok(9_000, 10, result=(1,))], model="linearizable-set")
    assert losses_of(PLAIN, run, {"writes_lost": 0, "writes_lost_is_bound": is_bound}) == expected


@pytest.mark.parametrize(
    ("function", "metrics", "expected"),
    [
        ("write", {}, True),
        ("cas", {}, True),
        ("add", {}, False),
        ("write", {"writes_lost_is_bound": 0}, False),
        ("write", {"confirmed_lost": 3, "writes_lost": 3}, False),
        ("write", {"confirmed_lost": 4, "writes_lost": 3}, True),
        ("write", {"confirmed_lost": 4, "writes_lost": 2}, False),
    ],
)
def test_three_lost_writes_are_a_lower_bound_if_others_may_have_been_replaced(function, metrics, expected):
    loss = harm("lost", who=(UserGroup("eu", "register", function),), count=3)
    assert _may_hide_more(loss, {"writes_lost_is_bound": 1} | metrics) == expected


def test_a_run_with_writes_checks_for_losses_only_with_final_reads_or_a_check():
    unchecked = replace(PLAIN, check=())
    assert not checks_losses(unchecked, of_messages([send(2_000, "a")]))
    assert checks_losses(unchecked, of_messages([ok(2_000, 10), fail(3_000, 10, "send")]))
    assert checks_losses(unchecked, with_final_reads("messages", SENDS, [()] * 3))


PUT_A = ok(100, 50, "put", value="a")


@pytest.mark.parametrize(
    ("later", "result", "clock_bound_ms", "is_stale"),
    [
        pytest.param(ok(151, 50, "put", value="b"), ("a",), 0, True, id="a later put is missed"),
        pytest.param(ok(151, 50, "put", value="b"), ("b",), 0, False, id="the last put is shown"),
        pytest.param(ok(151, 50, "put", value="b"), ("a", "b"), 0, False, id="both are shown"),
        pytest.param(ok(150, 50, "put", value="b"), ("a",), 0, False, id="the puts overlap"),
        pytest.param(ok(151, 50, "put", value="b"), ("a",), 1, False, id="they may overlap by the clocks"),
        pytest.param(ok(450, 50, "put", value="b"), ("a",), 0, False, id="the put overlaps the read"),
        pytest.param(fail(200, 50, "put", value="b"), ("a",), 0, False, id="the put failed"),
        pytest.param(info(200, 50, "put", value="b"), ("a",), 0, False, id="the put was not acknowledged"),
        pytest.param(ok(200, 50, "delete"), (), 0, False, id="a delete explains an empty read"),
        pytest.param(ok(600, 50, "delete"), (), 0, True, id="a delete after the read does not"),
    ],
)
def test_a_read_is_stale_only_if_it_misses_a_put_that_surely_came_later(later, result, clock_bound_ms, is_stale):
    assert WriteOrder([PUT_A, later], clock_bound_ms * MS).is_stale(ok(500, 10, "get", result=result)) == is_stale


FULL_CART, EMPTY_CART = (("x",),), ((),)  # a read returns all versions of a cart


@pytest.mark.parametrize(("results", "count"), [([FULL_CART] * 3, 1), ([FULL_CART, EMPTY_CART, FULL_CART], 0)])
def test_a_removed_item_is_a_proven_remnant_only_if_every_server_returns_it(results, count):
    add = final_reads.operation(1, "add", 100, 110, value="x")
    remove = final_reads.operation(1, "remove", 200, 210, value="x", result=True)
    run = with_final_reads("carts", [add, remove], results)
    assert proven_remnants(run, {"items_returned": 2}) == {"items_returned": count}
    assert proven_remnants(run, {"items_returned": 0}) == {}
