"""Every metric against a formula of another kind, on recordings made by Hypothesis or by hand."""

import math

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.histories.made import (
    DURATION_MS,
    FAR,
    MS,
    NEAR,
    OPERATIONS,
    TOPOLOGY,
    UNSENT,
    WARM_UP_MS,
    fault,
    figures,
    operation,
)

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.history import Operation, Retried
from splitbrain.cluster.journal import NodeStopped, ServerLoad, Traffic
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.recording import Observed, Unsent


def counted(history: list[Operation], label: str = "", *, after_ms: int = WARM_UP_MS) -> list[Operation]:
    """The operations that a label speaks of, after the warm-up."""
    wanted = dict(part.split("=") for part in label.strip("[]").split(",") if part)
    return [
        one
        for one in history
        if one.intended_ns >= after_ms * MS
        and wanted.get("region", TOPOLOGY.regions[one.node]) == TOPOLOGY.regions[one.node]
        and wanted.get("op", one.function) == one.function
    ]


def answered(one: Operation) -> bool:
    return one.outcome == "ok" or one.error in ("compare-failed", "wrong-type")


LABELS = ["", f"[region={NEAR}]", f"[region={FAR}]", "[op=read]", f"[region={FAR},op=write]"]


@pytest.mark.costly
@given(OPERATIONS, UNSENT, st.sampled_from(LABELS))
def test_counts_throughput_and_availability(history: list[Operation], unsent: list[Unsent], label: str) -> None:
    found = figures(history, abandoned=unsent)
    mine = counted(history, label)
    if f"operations{label}" not in found:
        assert mine == [], "a function that nobody called has no row"
        return
    for metric, outcome in (("ok", "ok"), ("unknown_outcomes", "info")):
        assert found[f"{metric}{label}"] == sum(one.outcome == outcome for one in mine)
    assert found[f"rejected{label}"] == sum(one.outcome == "fail" and not answered(one) for one in mine)
    seconds = (DURATION_MS - WARM_UP_MS) / 1000
    ended = [one.return_ns for one in counted(history, label, after_ms=0) if one.outcome == "ok"]
    came = sum(WARM_UP_MS * MS <= (ended_ns or 0) < DURATION_MS * MS for ended_ns in ended)
    assert found[f"throughput_ops_s{label}"] == pytest.approx(came / seconds)
    lost = [one for one in unsent if one.intended_ns >= WARM_UP_MS * MS]
    lost = [one for one in lost if "region=" not in label or TOPOLOGY.regions[one.node] in label]
    its_lost = found[f"failed{label}"] - sum(not answered(one) for one in mine)
    assert found[f"operations{label}"] == len(mine) + its_lost
    if "op=" in label:  # the functions share them
        other = label.replace("read", "WRITE").replace("write", "read").lower()
        others_lost = (found.get(f"failed{other}") or 0) - sum(not answered(one) for one in counted(history, other))
        assert its_lost + others_lost == sum(any(one.node == each.node for one in history) for each in lost)
    else:
        assert its_lost == len(lost)
    intended = len(mine) + its_lost
    assert found[f"availability{label}"] == (sum(map(answered, mine)) / intended if intended else None)
    if "op=" not in label:
        assert found[f"unsent{label}"] == len(lost)


@pytest.mark.costly
@given(OPERATIONS, st.sampled_from(LABELS))
def test_latency_counts_from_the_intended_start_of_what_was_answered(history: list[Operation], label: str) -> None:
    found, mine = figures(history), counted(history, label)
    times = sorted((one.return_ns or 0) - one.intended_ns for one in mine if answered(one))
    assert found.get(f"latency_mean_ms{label}") == (pytest.approx(sum(times) / len(times) / MS) if times else None)
    for name, share, needs in (
        ("p50", 0.5, 1),
        ("p90", 0.9, 1),
        ("max", 1.0, 1),
        ("p99", 0.99, 1),
        ("p99_9", 0.999, 1000),
    ):
        value = found.get(f"latency_{name}_ms{label}")
        if len(times) < needs:
            assert value is None
        else:
            assert value == times[math.ceil(share * len(times)) - 1] / MS


def test_the_high_percentiles_where_there_are_enough_operations() -> None:
    found = figures([operation(WARM_UP_MS, number + 1, number=number) for number in range(1000)])
    assert (found["latency_p99_ms"], found["latency_p99_9_ms"]) == (990.0, 999.0)
    assert figures([operation(WARM_UP_MS, n, number=n) for n in range(99)])["latency_p99_ms"] == 98
    assert figures([operation(WARM_UP_MS, 1, number=n) for n in range(999)])["latency_p99_9_ms"] is None


ROLES = st.lists(
    st.tuples(
        st.integers(0, 200),
        st.sampled_from([0, 1, 2]),
        st.sampled_from(["leader", "follower", "stopped"]),
        st.integers(1, 4),
    ),
    max_size=14,
)


@pytest.mark.costly
@given(ROLES)
@settings(max_examples=60)
def test_leadership_is_what_a_clock_that_looks_every_half_millisecond_sees(
    told: list[tuple[int, int, str, int]],
) -> None:
    told.sort(key=lambda one: one[0])
    events = [
        Observed(ms * MS, node, NodeStopped() if role == "stopped" else RoleChanged(role, term))  # type: ignore[arg-type]
        for ms, node, role, term in told
    ]
    found = figures(events=events, end_ns=250 * MS, duration_ns=250 * MS)
    overlapping = 0.0
    for half in range(500):
        now_ms = half / 2 + 0.25
        latest = {node: role for ms, node, role, _ in told if ms < now_ms}
        overlapping += 0.5 * (list(latest.values()).count("leader") >= 2)
    elected = [(term, node) for _, node, role, term in told if role == "leader"]
    per_term = [len({node for term, node in elected if term == one}) for one, _ in elected]
    assert found["leader_overlap_ms"] == pytest.approx(overlapping)
    assert found["elections"] == len(elected)
    assert found["leaders_per_term_max"] == max(per_term, default=None)
    assert found["first_leader_ms"] == min((ms for ms, _, role, _ in told if role == "leader"), default=None)


def test_a_reelection_counts_from_a_fault_that_hit_the_leader_to_the_next_later_term() -> None:
    events = [
        Observed(10 * MS, 0, RoleChanged("leader", 1)),
        Observed(130 * MS, 1, RoleChanged("leader", 2)),
        Observed(140 * MS, 0, RoleChanged("follower", 2)),
        Observed(330 * MS, 2, RoleChanged("leader", 3)),
    ]
    hit = [fault(100), fault(150, number=1), fault(300, nodes=(1,), number=2), fault(400, nodes=(2,), number=3)]
    found = figures(events=events, faults=hit)
    assert found["reelection_max_ms"] == 30.0  # of the first and the third; nobody followed the fourth
    assert found["reelection_p50_ms"] == 30.0
    assert figures(events=events)["reelection_max_ms"] is None


@pytest.mark.parametrize(
    ("end", "end_ms", "expected_ms"),
    [(NodeStopped(True), 102, 28.0), (NodeStopped(True), 99, None), (RoleChanged("follower", 2), 102, None)],
    ids=["its crash", "an earlier crash", "no crash"],
)
def test_a_crash_hits_a_leader_whose_process_ends_before_the_injection_is_recorded(end, end_ms, expected_ms) -> None:
    events = [
        Observed(10 * MS, 0, RoleChanged("leader", 1)),
        Observed(end_ms * MS, 0, end),
        Observed(130 * MS, 1, RoleChanged("leader", 2)),
    ]
    crash = replace(fault(105), planned_ns=100 * MS)
    assert figures(events=events, faults=[crash])["reelection_max_ms"] == expected_ms


def test_a_crash_hits_a_leader_whose_successor_is_elected_before_the_injection_is_recorded() -> None:
    events = [
        Observed(10 * MS, 0, RoleChanged("leader", 1)),
        Observed(102 * MS, 0, NodeStopped(True)),
        Observed(130 * MS, 1, RoleChanged("leader", 2)),
    ]
    crash = replace(fault(140), planned_ns=100 * MS)
    assert figures(events=events, faults=[crash])["reelection_max_ms"] == 28.0


def test_what_it_took() -> None:
    events = [Observed(0, 0, Committed(1, index)) for index in (1, 5, 3)]
    events += [Observed(ms * MS, 3, Retried(0, 2)) for ms in (50, 150, 250)]
    found = figures(events=events, traffic=Traffic(sent=20, dropped=3, delivered=17, bytes=4096, lag_p99_ns=2 * MS))
    names = ("commits", "messages_sent", "messages_dropped", "messages_delivered", "bytes_sent", "messages_per_commit")
    assert [found[name] for name in names] == [5, 20, 3, 17, 4096, 4.0]
    assert (found["host_lag_p99_ms"], found["retries"]) == (2.0, 2)
    assert (figures()["commits"], figures()["messages_per_commit"], figures()["bytes_sent"]) == (None, None, None)


@pytest.mark.parametrize(
    ("told", "share"),
    [
        ([(100, 100), (1000, 360), (1050, 50)], 0.4),  # the simulator: after the warm-up, the workload and the run
        ([(1000, 400), (1050, 50)], None),  # a stored run may not have the warm-up separately
        ([(1050, 420)], None),
        ([(500, 100), (1500, 600)], (80 + 300) / 900),  # a host reports in its own time
    ],
)
def test_the_utilisation_is_that_of_the_time_in_which_clients_asked(
    told: list[tuple[int, int]], share: float | None
) -> None:
    events = [Observed(at_ms * MS, 1, ServerLoad(busy_ms * MS, 1)) for at_ms, busy_ms in told]
    assert figures(events=events)["utilisation_max"] == pytest.approx(share)


def test_a_run_that_ended_in_its_warm_up_had_no_outage_to_tell_of() -> None:
    found = figures([operation(10, 5)], end_ns=(WARM_UP_MS - 50) * MS)
    assert {found[name] for name in ("longest_outage_ms", "uptime", "availability", "throughput_ops_s")} == {None}


def test_a_run_without_operations_has_no_data_where_there_is_none() -> None:
    found = figures()
    assert found["operations"] == found["ok"] == found["throughput_ops_s"] == 0
    assert [found[name] for name in ("availability", "latency_p50_ms", "longest_outage_ms", "recovery_max_ms")] == [
        None
    ] * 4


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("name", METRICS)
def test_every_metric_says_what_it_is(name: str) -> None:
    row = METRICS[name]
    assert row.formula
    assert row.better in ("higher", "lower", "")
    units = {"ms": "_ms", "s": "_s", "ops/s": "_ops_s"}
    assert name.endswith(units.get(row.unit, ""))


@pytest.mark.costly
@given(OPERATIONS)
def test_every_metric_of_a_run_has_a_row_and_labels_that_the_row_has(history: list[Operation]) -> None:
    for name in figures(history, faults=[fault(5)]):
        base, _, labels = name.partition("[")
        given_labels = {part.partition("=")[0] for part in labels.rstrip("]").split(",") if part}
        assert given_labels - {"answered"} <= set(METRICS[base].labels), name
