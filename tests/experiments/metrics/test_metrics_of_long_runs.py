"""What is measured of a history that lies on disk is what is measured of one in memory, to the last digit."""

import pytest
import support.histories.made as made
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import structs
from support.histories.long import lengthened

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Invoke, Operation, Return
from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics import columns, measure, recoveries
from splitbrain.experiments.measure.recording import Unsent, long_history
from splitbrain.experiments.measure.recording.collected import OperationCollector
from splitbrain.experiments.measure.recording.fault_hits import hits

pytestmark = pytest.mark.costly

FAULTS = st.lists(st.integers(0, made.DURATION_MS).map(made.fault), max_size=4)


@pytest.fixture(autouse=True, scope="module", params=[0, columns.MOST], ids=["counted in its file", "in columns"])
def little_is_held(request):
    patch = pytest.MonkeyPatch()
    patch.setattr(long_history, "HELD", 3)
    patch.setattr(columns, "MOST", request.param)
    patch.setattr(long_history, "BATCH", 6)
    yield
    patch.undo()


@pytest.mark.sampled(every=8)
@settings(max_examples=6, deadline=None)
@given(made.OPERATIONS, made.UNSENT, FAULTS)
def test_a_history_on_disk_has_the_same_metrics(history, unsent, faults):
    whole = made.recording(history, abandoned=unsent, faults=faults)
    with lengthened(whole) as run:
        assert measure(run) == measure(whole)
        assert recoveries(run) == recoveries(whole)
        assert list(hits(run)) == list(hits(whole))


@pytest.mark.sampled(every=2)
def test_a_client_that_has_sent_nothing_has_no_function_on_disk_or_in_memory():
    read = Operation(
        process=1, node=3, workload="register", function="read", key="k1", value=None, intended_ns=20 * MS,
        invoke_ns=35 * MS, return_ns=114 * MS, outcome="ok", result=None, error=None, ended_ns=114 * MS, server=None,
    )  # fmt: skip
    whole = made.recording([read], abandoned=[Unsent(4, 505 * MS)], faults=[made.fault(204)])
    with lengthened(whole) as run:
        assert measure(run) == measure(whole)


@given(made.OPERATIONS, FAULTS)
def test_a_fault_hits_the_unanswered_operations_that_were_open_while_it_lasted(history, faults):
    run = made.recording(history, faults=faults)
    for hit in hits(run):
        begin_ns, end_ns = hit.fault.planned_ns, run.fault_end_ns(hit.fault)
        open_ = [one for one in run.history if one.invoke_ns <= end_ns and (one.ended_ns or run.end_ns) >= begin_ns]
        assert hit.operations == sum(not is_answered(one) for one in open_)


@settings(max_examples=3, deadline=None)
@given(made.OPERATIONS)
def test_each_of_several_workloads_has_the_same_metrics_on_disk(history):
    named = [structs.replace(one, workload=("greedy", "patient")[one.process % 2]) for one in history]
    whole = made.recording(named)
    with lengthened(whole) as run:
        assert measure(run) == measure(whole)


def test_the_first_error_of_many_calls_may_come_after_some_were_written():
    calls, errors = OperationCollector(made.TOPOLOGY), [None] * 5 + ["timed-out"]
    for process, error in enumerate(errors):
        calls.take(process, 0, Invoke(process, "web", "read", "k", None, process))
        calls.take(process, 0, Return(process, "info" if error else "ok", None, error))
    assert [one.error for one in calls.told()] == errors
