"""Stale reads and lost writes of registers and sets."""

import pytest
from support.histories.timelines import EU, US, fail, final_metrics_of, info, metrics_of, ok

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.final_reads import FinalReadSent, FinalReadsLeft
from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.recording.recording import FinalRecord

LEADER = (0, 0, RoleChanged("leader", 1))
WRITES = [ok(100, 10, "write", value=1), ok(1_990, 10, "write", value=2)]  # the second is acknowledged at 2,000


def with_final_reads(history, results, model):
    """The metrics of a history after which each server's final read has one of these results."""
    reads = [ok(11_500, 10, result=result, process=server) for server, result in enumerate(results)]
    events = [(11_500, US, FinalReadSent(server, server)) for server in range(len(results))]
    events += [(11_500, US, FinalReadsLeft(len(results))), (11_500, EU, FinalReadsLeft(0))]
    final = FinalRecord(healed_ns=10_500 * MS, wait_from_ns=11_100 * MS, reads_from_ns=11_500 * MS)
    return metrics_of(history + reads, events=events, final=final, model=model)


def test_a_read_is_stale_if_it_misses_a_write_that_was_acknowledged_before_it_began():
    fresh = [ok(1_000, 10, result=1), ok(1_995, 50, result=1), ok(2_000, 10, result=1), ok(3_000, 10, result=2)]
    stale = [ok(2_001, 10, result=1)]
    left_out = [ok(999, 10, result=None), fail(4_000, 10), info(5_000, 10)]
    metrics = metrics_of(WRITES + fresh + stale + left_out, model="register")
    assert metrics["stale_reads_share"] == 1 / 5
    assert metrics["stale_age_max_ms"] == 1


def test_a_write_without_an_acknowledgement_makes_no_read_stale():
    history = [*WRITES, info(3_000, 10, "write", value=3), fail(4_000, 10, "write", value=4), ok(5_000, 10, result=2)]
    metrics = metrics_of(history, model="register")
    assert metrics["stale_reads_share"] == 0
    assert metrics["stale_age_max_ms"] == 0


def test_the_largest_age_counts_from_the_first_write_that_a_read_misses():
    history = [
        *WRITES,
        ok(2_030, 10, result=1),
        ok(2_990, 10, "write", value=3),
        ok(3_490, 10, "write", value=4),
        ok(3_700, 10, result=2),  # misses the writes of 3,000 and 3,500
        ok(4_990, 10, "write", value=5),
        ok(5_005, 10, result=4),
        ok(5_060, 10, result=4),
    ]
    assert metrics_of(history, model="register")["stale_age_max_ms"] == 700  # of 30, 700, 5 and 60


def test_reads_are_binned_by_the_age_of_the_last_write():
    result_by_age_ms = {1: 1, 5: 2, 9: 1, 10: 1, 19: 2, 20: 2, 159: 1, 160: 2}
    reads = [ok(2_000 + age_ms, 30, result=result) for age_ms, result in result_by_age_ms.items()]
    metrics = metrics_of(WRITES + reads, model="register")
    assert metrics["stale_share"] == 2 / 3
    assert metrics["stale_share[age=10-20ms]"] == 1 / 2
    assert metrics["stale_share[age=20-40ms]"] == 0
    assert metrics["stale_share[age=40-80ms]"] is None
    assert metrics["stale_share[age=80-160ms]"] == 1


def test_an_acknowledged_add_is_missing_if_any_final_read_lacks_it():
    history = [ok(500 * value, 10, "add", value=value) for value in (1, 2, 3, 4)]
    history += [info(3_000, 10, "add", value=5), fail(4_000, 10, "add", value=6)]
    metrics = with_final_reads(history, [(3, 4), (2, 4), (1, 2, 3, 4)], "linearizable-set")
    assert metrics["writes_lost"] == 0
    assert metrics["writes_missing"] == 3
    assert metrics["writes_lost_is_bound"] == 0
    assert metrics["operations"] == 5  # neither the first add nor the final reads


def test_a_register_has_lost_the_writes_that_began_after_that_of_its_final_value():
    concurrent = ok(1_995, 10, "write", value=3)
    later = [ok(3_000, 10, "write", value=4), ok(4_000, 10, "write", value=5)]
    metrics = with_final_reads([*WRITES, concurrent, *later], [2, 2, 2], "register")
    assert metrics["writes_lost"] == 2
    assert metrics["writes_missing"] == 2
    assert metrics["writes_lost_is_bound"] == 1


def test_without_final_reads_not_even_a_late_read_at_the_leader_shows_a_loss():
    history = [*WRITES, ok(10_000, 10, result=1, server=0)]
    assert metrics_of(history, events=[LEADER], model="register")["writes_lost"] is None


def test_the_losses_of_keys_add_up():
    other_key = [ok(2_000, 10, "write", key="k2", value=7), ok(10_100, 10, key="k2", result=None, server=0)]
    history = [*WRITES, ok(10_000, 10, result=None, server=0), *other_key]
    assert final_metrics_of(history, events=[LEADER], model="register")["writes_lost"] == 2 + 1


@pytest.mark.parametrize(("read_ms", "share"), [(2_005, 0), (2_006, 1)])
def test_a_write_ends_later_by_as_much_as_the_clients_clocks_may_differ(read_ms, share):
    metrics = metrics_of([*WRITES, ok(read_ms, 10, result=1)], model="register", clock_bound_ns=5 * MS)
    assert metrics["stale_reads_share"] == share


def test_a_write_that_timed_out_has_ended_once_a_read_shows_it():
    history = [info(100, 10, "write", value=1), WRITES[1], ok(3_000, 10, result=1)]
    assert metrics_of(history, model="register")["stale_reads_share"] == 0
    assert metrics_of([ok(1_500, 10, result=1), *history], model="register")["stale_reads_share"] == 1 / 2


def test_a_read_of_a_set_is_stale_since_the_first_add_that_it_lacks():
    adds = [ok(1_990 + 100 * value, 10, "add", value=value) for value in range(3)]  # acknowledged from 2,000 on
    metrics = metrics_of([*adds, ok(2_205, 10, result=(0, 2))], model="linearizable-set")
    assert metrics["stale_age_max_ms"] == 2_205 - 2_100
    assert metrics["stale_share"] == 0  # it has the last one


@pytest.mark.parametrize(
    ("other", "result", "missing"),
    [
        (ok(2_000, 10, "write", value=3), 2, 0),  # it began as the write of 2 ended
        (ok(3_000, 10, "cas", value=(2, 3)), 2, 1),
        (ok(3_000, 10, "cas", value=(2, 3)), 3, 0),
        (info(50, 10, "write", value=3), 3, 0),  # it may have taken effect last
        (info(3_000, 10, "write", value=3), None, 2),
        (ok(3_000, 10, "write", value=1), 1, None),  # a value is written twice
        (fail(3_000, 10, "write", value=1), 1, 1),
    ],
)
def test_a_final_read_lacks_the_acknowledged_writes_that_certainly_follow_its_value(other, result, missing):
    assert with_final_reads([*WRITES, other], [result] * 3, "register")["writes_missing"] == missing


@pytest.mark.parametrize(
    ("second", "is_bound"), [(fail(3_000, 10, "write", value=2), 0), (info(3_000, 10, "write", value=2), 1)]
)
def test_the_lost_writes_are_a_lower_bound_if_a_register_may_have_been_overwritten(second, is_bound):
    assert with_final_reads([WRITES[0], second], [1] * 3, "register")["writes_lost_is_bound"] == is_bound


def test_the_lost_writes_are_a_lower_bound_if_a_key_has_no_final_read():
    history = [WRITES[0], ok(2_000, 10, "write", key="k2", value=7)]
    assert with_final_reads(history, [1] * 3, "register")["writes_lost_is_bound"] == 1
