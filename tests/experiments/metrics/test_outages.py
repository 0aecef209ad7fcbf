"""Outages and uptime, against a clock that looks every millisecond."""

from collections import Counter
from itertools import pairwise, product

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.histories.made import (
    DURATION_MS,
    MS,
    NEAR,
    OPERATIONS,
    TOPOLOGY,
    UNSENT,
    WARM_UP_MS,
    fault,
    figures,
    operation,
    recording,
)
from support.histories.one_by_one import CountedList

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.metrics import outages, recoveries
from splitbrain.experiments.measure.metrics.columns import NEVER, OUTCOMES
from splitbrain.experiments.measure.metrics.outages import ServedBatches, measured
from splitbrain.experiments.measure.metrics.phases import phases_in
from splitbrain.experiments.measure.metrics.recovery import recoveries_of
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts
from splitbrain.experiments.measure.recording import Unsent

LONG_MS = 40
INTERVAL_MS = 50
GROUPS = list(product((3, 4), ("read", "write")))  # client nodes and functions
TICKS = range(DURATION_MS)


@pytest.fixture(autouse=True, scope="module")
def a_second_is_short():
    changes = pytest.MonkeyPatch()
    changes.setattr(outages, "LONG_NS", LONG_MS * MS)
    yield
    changes.undo()


def waiting_since(history: list[Operation]) -> list[int | None]:
    """For each ms of the run since when somebody has waited and nobody was answered: a clock that goes forward."""
    began = Counter(one.intended_ns // MS for one in history)
    ends = [(one.intended_ns // MS, one.ended_ns, is_answered(one)) for one in history]
    answered = {ended_ns // MS for _, ended_ns, good in ends if good and ended_ns is not None}
    since: int | None = None
    found = []
    for now in TICKS:
        if now in answered:
            open_ = any(start <= now and (ended_ns is None or ended_ns > now * MS) for start, ended_ns, _ in ends)
            since = now if open_ else None
        elif since is None and began[now]:
            since = now
        found.append(since)
    return found


@given(
    st.sets(st.sampled_from(GROUPS), min_size=1),
    st.integers(2_000, 5_000),
    st.integers(1_500, 4_000),
    st.randoms(use_true_random=True),
)
def test_the_longest_outage_is_the_time_in_which_the_users_that_it_hit_got_no_answer(hit, from_ms, for_ms, rng):
    """Any groups have one outage, in which their requests fail or wait for its end."""
    history = []
    for node, function in GROUPS:
        for due_ms in range(rng.randrange(INTERVAL_MS), 12_000, INTERVAL_MS):
            left_ms = from_ms + for_ms - due_ms if (node, function) in hit and due_ms >= from_ms else 0
            outcome = "info" if left_ms > 1_000 else "ok"
            history.append(
                operation(due_ms, min(max(2, left_ms), 1_000), node=node, function=function, outcome=outcome)
            )
    found = figures(history, duration_ns=12_000 * MS, end_ns=13_000 * MS)
    assert found["longest_outage_ms"] == found["no_answers_ms"] == pytest.approx(for_ms, abs=INTERVAL_MS)
    for node, function in GROUPS:
        of_group = found[f"longest_outage_ms[region={TOPOLOGY.regions[node]},op={function}]"]
        assert of_group == (pytest.approx(for_ms, abs=INTERVAL_MS) if (node, function) in hit else 0)


@pytest.mark.costly
@given(OPERATIONS, UNSENT)
@example([operation(200, 50, outcome="info"), operation(600, 5)], [])
@example([operation(WARM_UP_MS + 10, None, outcome="info")], [])
@example([operation(50, 700), operation(760, 10)], [])  # who waits for long is served no better than who gives up
def test_uptime_is_the_time_in_which_the_last_operation_was_answered_and_no_outage_was(
    history: list[Operation], unsent: list[Unsent]
) -> None:
    never_sent = [operation(one.intended_ns // MS, 0, node=one.node, outcome="info") for one in unsent]
    up = whole = 0
    for node in (3, 4):
        mine = [one for one in (*history, *never_sent) if one.node == node]
        since = waiting_since(mine)
        lasted = Counter(since)
        began = sorted((one.intended_ns // MS, not is_answered(one)) for one in mine)
        for now in TICKS[WARM_UP_MS:]:
            failed = [is_failed for start, is_failed in began if start <= now]
            whole += bool(failed)
            up += bool(failed) and not failed[-1] and (since[now] is None or lasted[since[now]] < LONG_MS)
    assert figures(history, abandoned=unsent)["uptime"] == (pytest.approx(up / whole) if whole else None)


@given(OPERATIONS)
def test_columns_give_what_one_operation_after_another_gives(history: list[Operation]) -> None:
    run = recording(history)
    for region, function in product((None, NEAR), (None, "read")):
        nodes = (3, 4) if region is None else (3,)
        those = [one for one in run.history if one.node in nodes and function in (None, one.function)]
        counted = SharedCounts(run).counted(region, function)
        plainly = CountedList([one for one in those if one.intended_ns >= run.warm_up_ns])
        assert [counted.count(outcome) for outcome in OUTCOMES] == [plainly.count(outcome) for outcome in OUTCOMES]
        assert [counted.latency_ns(share) for share in (1, 500, 1000)] == [
            plainly.latency_ns(share) for share in (1, 500, 1000)
        ]
        for figure in ("total", "answered", "rejected", "in_flight_max", "open_ns"):
            assert getattr(counted, figure) == getattr(plainly, figure), figure


class InBatches(ServedBatches):
    """Operations in memory, cut into batches at some times."""

    def __init__(self, whole, cuts_ns):
        self.whole, self.cuts_ns = whole, cuts_ns

    def cut(self, batches, column):
        ranges = list(pairwise([0, *self.cuts_ns, NEVER + 1]))
        times = [(batch, getattr(batch, column)) for batch in batches]
        parts = [batch.where((begin <= at) & (at < end)) for batch, at in times for begin, end in ranges]
        return [part for part in parts if len(part.ok)]

    def by_start(self):
        return self.cut(self.whole.by_start(), "intended_ns")

    def by_end(self):
        return self.cut(self.whole.by_end(), "ended_ns")[::-1]

    @property
    def of_node(self):
        return {node: InBatches(its, self.cuts_ns) for node, its in self.whole.of_node.items()}


@pytest.mark.slow
@given(OPERATIONS, UNSENT, st.lists(st.integers(0, DURATION_MS).map(fault), max_size=4), st.data())
def test_no_value_depends_on_where_batches_end(history, unsent, faults, data):
    times_ns = sorted({0, *(one.intended_ns for one in history), *(one.ended_ns or 0 for one in history)})
    cuts_ns = data.draw(st.just(times_ns) | st.sets(st.sampled_from(times_ns)).map(sorted))
    run = recording(history, abandoned=unsent, faults=faults)
    whole, spans = SharedCounts(run).served(None, None), list(phases_in(run).values()) or [(measured(run),)]
    batches = InBatches(whole, cuts_ns)
    assert batches.oks_in(spans) == whole.oks_in(spans)
    assert batches.uptime_in(spans, run.duration_ns) == whole.uptime_in(spans, run.duration_ns)
    assert recoveries_of(run, batches) == recoveries(run)
