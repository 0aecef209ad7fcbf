"""Which writes count as lost, from histories that are written out by hand. Times are in ms."""

import pytest
from msgspec.structs import replace
from support.histories import final_reads, timelines
from support.histories.timelines import EU, TOPOLOGY, fail, info, ok, recording

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.last_write_wins import WriteOrder
from splitbrain.experiments.results.harms.losses.lost_writes import checks_losses, losses_of
from splitbrain.experiments.results.harms.losses.remnants import proven_remnants
from splitbrain.experiments.results.store.timeline import UserGroup


def send(at_ms, message, **fields):
    """It is acknowledged 10 ms later."""
    return ok(at_ms, 10, "send", value=message, **fields)


def with_final_reads(model, writes, results):
    """A run with a final read at each of three servers. A result of None stands for a read without an answer."""
    run = final_reads.recording(writes, results)
    return replace(run, models={"w": model}, topology=replace(run.topology, asked=("n",)))


def of_messages(history, make=recording):
    """By default, a run without a final phase."""
    return make(history, model="messages", topology=replace(TOPOLOGY, asked=("n", "n")))


SENDS = [final_reads.operation(number, "send", 100 * number, 100 * number + 10, value=number) for number in (1, 2, 3)]


@pytest.mark.parametrize(
    ("results", "expected"),
    [
        pytest.param([(1, 2, 3)] * 3, [], id="all have all"),
        pytest.param([(1, 2, 3), (1, 2), (1,)], [], id="two servers lag"),
        pytest.param([(1,), (1, 2), (1,)], [(1, False)], id="none has the third"),
        pytest.param([(1,), None, (1,)], [(2, True)], id="a silent server may have two"),
        pytest.param([None] * 3, [(0, True)], id="no server answers"),
    ],
)
def test_a_message_is_lost_only_if_the_final_read_of_every_server_lacks_it(results, expected):
    losses = losses_of(with_final_reads("messages", SENDS, results))
    assert [(loss.count, loss.is_unknown) for loss in losses] == expected


def test_servers_that_have_diverged_prove_neither_a_loss_nor_that_there_was_none():
    assert losses_of(with_final_reads("messages", SENDS, [(1, 3), (1, 2), (1,)])) is None


def test_incomplete_final_reads_do_not_prove_that_nothing_was_lost():
    assert losses_of(with_final_reads("messages", SENDS, [(1, 2, 3), None, (1, 2, 3)])) is None


def test_the_missing_elements_of_a_set_are_lost_writes():
    adds = [replace(operation, function="add") for operation in SENDS]
    run = with_final_reads("linearizable-set", adds, [(2,)] * 3)
    (loss,) = losses_of(run)
    assert (loss.item, loss.count, loss.share) == ("write", 2, pytest.approx(2 / 3))


def test_a_missing_event_is_a_loss_only_if_its_order_was_kept():
    losses = losses_of(with_final_reads("orders", SENDS, [((1, 2), ())] * 3))
    assert [(loss.item, loss.count) for loss in losses] == [("order", 1), ("event", 2)]


def test_a_loss_has_the_users_times_and_rows_of_its_acknowledgements():
    lost = [send(2_000, "a"), send(2_900, "b"), send(4_000, "c")]
    kept = [send(2_500, "within"), send(2_600, "of others", node=EU), send(3_500, "between")]
    read = ok(10_000, 10, result=tuple(operation.value for operation in kept))
    run = of_messages([*lost, *kept, fail(2_700, 10, "send", value="failed"), read], timelines.with_final_reads)
    (loss,) = losses_of(run, row_at=lambda at_ns: 1 if at_ns < 3_000 * MS else 2)
    assert loss.users == (UserGroup("us", "register", "send"),)
    assert [(round(begin_ms), round(end_ms)) for begin_ms, end_ms in loss.spans_ms] == [(2_010, 2_910), (4_010, 4_010)]
    assert loss.length_ms == pytest.approx(900)
    assert loss.share == 3 / 4
    assert loss.acknowledged_by_row == ((1, 2), (2, 1))


@pytest.mark.parametrize(("result", "expected"), [(("a",), ()), (7, None)])
def test_only_a_final_read_of_the_expected_shape_proves_that_nothing_was_lost(result, expected):
    history = [send(2_000, "a"), ok(10_000, 10, result=result)]
    assert losses_of(of_messages(history, timelines.with_final_reads)) == expected
    assert losses_of(of_messages(history)) is None


@pytest.mark.parametrize(
    ("model", "write", "read", "result"), [("siblings", "put", "get", ("a",)), ("carts", "add", "read", (("a",),))]
)
def test_a_key_without_a_final_read_leaves_the_losses_open(model, write, read, result):
    value = ("a",) if write == "put" else "a"
    history = [ok(2_000, 10, write, key="read", value=value), ok(10_000, 10, read, key="read", result=result)]
    assert losses_of(timelines.with_final_reads(history, model=model)) == ()
    unread = ok(1_500, 10, write, key="unread", value=value)
    assert losses_of(timelines.with_final_reads([unread, *history], model=model)) is None


def test_a_run_without_writes_proves_nothing():
    assert losses_of(of_messages([ok(10_000, 10, result=())], timelines.with_final_reads)) is None


def test_only_final_reads_prove_that_a_set_has_lost_nothing():
    adds = [replace(operation, function="add") for operation in SENDS]
    assert losses_of(with_final_reads("linearizable-set", adds, [(1, 2, 3)] * 3)) == ()
    assert losses_of(recording([*adds, ok(9_000, 10, result=(1, 2, 3))], model="linearizable-set")) is None


@pytest.mark.parametrize(("function", "result", "is_bound"), [("write", 1, True), ("add", (1,), False)])
def test_two_lost_writes_are_a_lower_bound_if_others_may_have_been_replaced(function, result, is_bound):
    writes = [replace(operation, function=function) for operation in SENDS]
    (loss,) = losses_of(with_final_reads("register", writes, [result] * 3))
    assert (loss.count, loss.is_lower_bound) == (2, is_bound)


def test_a_run_with_writes_checks_for_losses_only_with_final_reads():
    assert not checks_losses(of_messages([send(2_000, "a")]))
    assert checks_losses(of_messages([ok(2_000, 10), fail(3_000, 10, "send")]))
    assert checks_losses(with_final_reads("messages", SENDS, [()] * 3))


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
