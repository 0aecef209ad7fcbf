"""However clients are held up, each request of an open loop is counted once, with the time at which it was due."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode, tell
from support.fabrics.scenario import client_pool

from splitbrain.actors.client import Client
from splitbrain.actors.final_reads import StopOperations
from splitbrain.actors.history import Abandoned, Invoke
from splitbrain.actors.load import Load
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Phase
from splitbrain.experiments.measure.workloads.register import Register

END_MS = 1000


def started(**workload):
    settings = client_pool(Register(timeout_ns=200 * MS, **workload), stop_after_ns=END_MS * MS).settings
    node = FakeNode(3, servers=3, clients=1)
    client = Client(node, settings)
    client.start()
    return client, node


def run_until(client, node, until_ns):
    """Fire the timers in order. Those that are overdue fire late."""
    while node.timers and node.timers[name := min(node.timers, key=node.timers.get)] <= until_ns:
        node.clock_ns = max(node.clock_ns, node.timers.pop(name))
        client.timers[name](client)
    node.clock_ns = until_ns


def due_ns(node):
    return sorted(event.intended_ns for event in node.emitted() if isinstance(event, Invoke | Abandoned))


@given(
    phases=st.lists(st.tuples(st.integers(1, 500), st.sampled_from([5, 20, 50, 200])), min_size=1, max_size=4),
    held_ms=st.tuples(st.integers(0, END_MS), st.integers(1, END_MS)),
    clients=st.sampled_from([1, 50]),
    first=st.sampled_from([None, Load(), StopOperations()]),
)
@example(phases=[(300, 50), (300, 200), (1, 20)], held_ms=(100, 700), clients=50, first=None)
@example(phases=[(500, 50), (450, 20), (60, 5), (1, 5)], held_ms=(100, 900), clients=50, first=Load())
def test_evenly_spaced_arrivals_are_all_counted(phases, held_ms, clients, first):
    """`first` is a message that the pool handles before its overdue timers."""
    resume_ms = sum(held_ms)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("splitbrain.actors.client.exponential", lambda _: 1.0)
        client, node = started(clients=clients, phases=tuple(Phase(for_ms * MS, rate) for for_ms, rate in phases))
        run_until(client, node, held_ms[0] * MS)
        node.clock_ns = resume_ms * MS
        if first is not None:
            tell(client, 0, first)
        run_until(client, node, 3 * SECOND)
    expected_ms, begin_ms = [], 0
    for for_ms, rate in (*phases[:-1], (END_MS, phases[-1][1])):
        expected_ms += range(begin_ms, begin_ms + for_ms, 1000 // rate)[1:]
        begin_ms += for_ms
    end_ms, counted_ns = END_MS if first is None else min(END_MS, resume_ms), due_ns(node)
    if isinstance(first, Load) and resume_ms < END_MS:  # it draws the later arrivals again
        counted_ns = [time_ns for time_ns in counted_ns if time_ns < end_ms * MS]
    assert counted_ns == [time_ms * MS for time_ms in expected_ms if time_ms < end_ms]


@pytest.mark.parametrize("late_ms", [1, 100, 300])
def test_after_the_end_only_requests_older_than_the_time_out_are_abandoned(late_ms):
    client, node = started(clients=200, rate=100.0)
    node.clock_ns = (END_MS + late_ms) * MS
    run_until(client, node, 3 * SECOND)
    too_old = [time_ns for time_ns in due_ns(node) if time_ns <= (END_MS + late_ms - 200) * MS]
    assert [event.intended_ns for event in node.emitted(Abandoned)] == too_old != []
