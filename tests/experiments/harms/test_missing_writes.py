"""The writes and removals that all final reads of a key lack. Times are in ms."""

import pytest
from msgspec.structs import replace
from support.histories.final_reads import operation, recording

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.losses.missing_writes import FinalReads
from splitbrain.experiments.measure.metrics.losses.promotions import _matched
from splitbrain.experiments.results.harms.losses.remnants import proven_remnants

ADDS = [operation(number, "add", 100 * number, 100 * number + 10, value=number) for number in (1, 2, 3)]


def read(at_ms, result):
    return operation(9, "read", at_ms, at_ms + 10, result=result)


def of_set(run):
    return FinalReads(run).of_registers_and_sets(run.history)


def of_object(run):
    def lacked(writes, read):
        return [write for write in writes if write.value not in read.result]

    return FinalReads(run).of_object(run.history, lacked)


@pytest.mark.parametrize("missing_in", [of_set, of_object])
@pytest.mark.parametrize(
    ("reads", "finals", "expected"),
    [
        pytest.param([], [(1,), (1, 2), ()], {1: {2}, 2: {0, 2}, 3: "lost"}, id="every server lacks it"),
        pytest.param([], [(1,), None, (2,)], {1: {2}, 2: {0}, 3: "unknown"}, id="a silent server may have it"),
        pytest.param([read(400, (1, 2, 3))], [(2, 3)] * 3, {1: "lost"}, id="final reads overrule others"),
    ],
)
def test_the_fate_of_a_write_depends_on_the_reads_that_lack_it(missing_in, reads, finals, expected):
    run = recording([*ADDS, *reads], finals)
    assert {write.value: fate for write, fate in missing_in(run)} == expected


@pytest.mark.parametrize("reads", [[], [read(400, (1,))]])
def test_an_ordinary_read_decides_nothing(reads):
    run = recording([*ADDS, *reads], [None] * 3)
    assert not list(of_set(run))
    assert list(of_object(run)) == [(add, "unread") for add in ADDS]


def test_a_missing_write_is_found_whatever_the_bound_of_the_clocks():
    run = replace(recording(ADDS, [(1, 3)] * 3), clock_bound_ns=5 * MS)
    assert list(of_set(run)) == [(ADDS[1], "lost")]


def test_a_failed_write_is_not_taken_for_a_missing_one_that_ended_with_it():
    failed = operation(7, "add", 150, 210, "fail", value=7)
    assert list(of_set(recording([*ADDS, failed], [(1, 3)] * 3))) == [(ADDS[1], "lost")]


@pytest.mark.parametrize(
    ("times_ms", "clock_bound_ms", "indexes"),
    [
        ([30, 70], 0, [1, 0]),
        ([30, 30, 30], 0, [1, 0]),
        ([9], 0, []),
        ([10], 0, [0]),
        ([50], 0, [1]),
        ([51], 0, [0]),
        ([101], 0, []),
        ([9], 1, [0]),
        ([101], 1, [0]),
    ],
)
def test_a_write_is_open_to_one_confirmation_between_its_ends_and_the_clocks_bound(times_ms, clock_bound_ms, indexes):
    writes = [operation(1, "write", 10, 100), operation(2, "write", 20, 50)]
    assert list(_matched(writes, [at_ms * MS for at_ms in times_ms], clock_bound_ms * MS)) == indexes


FULL_CART = (("x", "y"),)  # a read returns all versions of a cart


def carts(results, *, is_y_removed=True):
    writes = [
        operation(1, "add", 100, 110, value="x"),
        operation(1, "add", 120, 130, value="y"),
        operation(1, "remove", 200, 210, value="x", result=True),
        operation(1, "remove", 220, 230, value="y", result=is_y_removed),
    ]
    return replace(recording(writes, results), models={"w": "carts"})


@pytest.mark.parametrize(
    ("run", "metric", "count"),
    [
        pytest.param(carts([FULL_CART] * 3), 5, 2, id="both are back"),
        pytest.param(carts([FULL_CART] * 3), 1, 1, id="no more than the metric"),
        pytest.param(carts([(("y",),)] * 3), 5, 1, id="one is back"),
        pytest.param(carts([FULL_CART] * 3, is_y_removed=False), 5, 1, id="a removal found nothing"),
        pytest.param(carts([FULL_CART, None, FULL_CART]), 5, 0, id="a server is silent"),
    ],
)
def test_remnants_are_the_effective_removals_that_every_server_lacks(run, metric, count):
    assert proven_remnants(run, {"items_returned": metric}) == {"items_returned": count}
