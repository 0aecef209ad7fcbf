"""What stands beside a figure that leaves something out."""

import pytest
from msgspec.structs import replace
from support.histories.made import MS, fault, operation, recording
from support.stores.compared_runs import compared

from splitbrain.experiments.measure.metrics import Recovery, measure
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.measure.workloads.register import Register
from splitbrain.experiments.results.overview.caveats import caveats, of_latencies, of_recoveries
from splitbrain.experiments.results.store.summary import Effects
from splitbrain.experiments.views.report import changes
from splitbrain.experiments.views.report.markup import join

METRICS = {"operations": 581.0, "unsent": 1490.0, "failed": 1537.0}


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("availability >= 95%", ["1,490 operations were never sent"]),
        ("a: uptime >= 95%", ["1,490 operations were never sent"]),
        (
            "a.latency_p99_ms > 1s",
            ["this leaves out 1,537 operations that got no response or an error, or found no free client"],
        ),
        ("latency_p99_ms <= 1s", []),
        ("a.latency_p99_ms <= 2 * b.latency_p99_ms[answered=true]", []),
        ("latency_p99_ms[answered=true] <= 1s", []),
        ("elections <= 3", []),
        ("linearizable is valid", []),
    ],
)
def test_an_expectation_says_what_its_figure_leaves_out(line: str, says: list[str]) -> None:
    found = list(caveats(line, METRICS))
    assert len(found) == len(says)
    assert all(one.startswith(start) for one, start in zip(found, says, strict=True))
    assert list(caveats(line, {"operations": 581.0, "unsent": 0.0, "failed": 0.0})) == []


def test_latencies_say_how_many_operations_had_none() -> None:
    history = [operation(200, 1), operation(210, 50, outcome="info", error="timed-out"), operation(220, 1)]
    metrics, note = measure(recording(history)), "latencies leave out 1 of 3 operations"
    assert of_latencies(metrics) == f"{note}, which got no response or an error"
    assert of_latencies(metrics, Effects(errors={})) == f"{note}, which got no response"
    assert of_latencies(metrics, Effects(errors={"no-leader": 1})) == f"{note}: 1 ended with no-leader"
    raised = Effects(errors={"failed: KeyError": 1})
    assert of_latencies(metrics, raised) == f"{note}: 1 ended with KeyError (outcome unknown)"
    assert of_latencies(measure(recording(history[:1]))) == ""


@pytest.mark.parametrize(
    ("took_ms", "nodes", "retry", "says"),
    [
        (2_021, 1, {}, "after 2s"),
        (1_999, 1, {}, "after 2s"),  # the requests were on their way when the server fell
        (2_021, 0, {}, ""),  # nobody was down: it was no time-out that took so long
        (700, 1, {}, ""),  # shorter than any client waits for one server
        (700, 1, {"attempts": 2, "after_ns": 300 * MS}, "after 300ms"),
    ],
)
def test_a_recovery_that_holds_a_clients_time_out_says_so(took_ms: int, nodes: int, retry: dict, says: str) -> None:
    workload = Register(retry=type(Register().retry)(**retry))
    row = Recovery(number=0, fault="crash", nodes=(0,), injected_ns=0, recovery_ns=took_ms * MS, open=False)
    told = of_recoveries([workload], [row], [Hit(fault(0), messages=0, operations=1, nodes=nodes)])
    assert says in told
    assert bool(told) == bool(says)


def test_the_warnings_and_notes_of_a_comparison_stand_beside_its_verdict() -> None:
    comparison = compared("latency_p50_ms", [1] * 5, [9] * 5)
    shown = join(changes.verdict(replace(comparison, warnings=("the clients ran out",), notes=("the loads differ",))))
    assert shown.index("is worse than") < shown.index("clients ran out") < shown.index("loads differ")
