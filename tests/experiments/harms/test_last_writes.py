"""When the result of a read was written, in a store that keeps the last write. Times are in ms."""

from support.histories.timelines import ok

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.last_write_wins import WriteOrder


def test_an_empty_result_was_written_by_the_last_delete_to_end_of_those_that_had_begun():
    order = WriteOrder([ok(100, 300, "delete"), ok(200, 10, "delete"), ok(511, 10, "delete")], 5 * MS)
    assert order.written_ns(ok(500, 10, "get", result=())) == 405 * MS
    assert order.written_ns(ok(500, 11, "get", result=())) == 526 * MS


def test_a_missed_put_makes_a_read_stale_although_an_overlapping_one_ends_after_it():
    puts = [ok(100, 50, "put", value="a"), ok(110, 300, "put", value="slow"), ok(200, 50, "put", value="b")]
    assert WriteOrder(puts, 0).is_stale(ok(500, 10, "get", result=("a",)))
