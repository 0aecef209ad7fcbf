"""Traces: what each operation's time went into, across nodes."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import structs
from support.releases import RELEASED
from support.stores.traced_runs import FAULTS, RAFT, Run, simulated, traced

import splitbrain as door
from splitbrain.actors.history import Operation
from splitbrain.cluster.journal import Entry, OperationSeen
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.exporters import chrome_trace, spans
from splitbrain.experiments.views.exporters import entries as exporter_entries
from splitbrain.experiments.views.exporters.paths import Span
from splitbrain.experiments.views.exporters.spans import TraceItem, trace_items

SPECIMENS = ((1, False, (0, 1)), (2, True, (4, 6)), (3, True, (0, 2, 3)), (4, True, (1, 5)))


@pytest.fixture(scope="module", params=SPECIMENS, ids=str)
def run(request: pytest.FixtureRequest) -> Run:
    return simulated(*request.param)


def walk(span: Span) -> Iterator[Span]:
    yield span
    for child in span.children:
        yield from walk(child)


def test_every_operation_that_ended_has_one_trace(run: Run) -> None:
    stored, found = run
    assert stored.summary is not None
    metrics = stored.summary.metrics
    ended = [one.operation for one in traced(found)]
    assert len(ended) == len({(one.process, one.invoke_ns) for one in ended})
    assert Counter(one.outcome for one in ended)["ok"] == metrics["ok"]


def test_spans_last_and_lie_inside_their_parents(run: Run) -> None:
    for one in traced(run[1]):
        for span in walk(one.span):
            assert span.start_ns <= span.end_ns
            for child in span.children:
                assert span.start_ns <= child.start_ns <= child.end_ns <= span.end_ns


def test_the_parts_on_an_operations_path_add_up_to_its_time_without_a_gap(
    run: Run,
) -> None:
    for one in traced(run[1]):
        at_ns = one.span.start_ns
        for hop in one.span.children:
            if not hop.on_path:
                continue
            assert hop.start_ns == at_ns
            at_ns = hop.end_ns
            assert not hop.children or sum(part.end_ns - part.start_ns for part in hop.children) == (
                hop.end_ns - hop.start_ns
            )
        assert at_ns == one.span.end_ns


def test_an_answered_operation_went_to_a_server_and_came_back(run: Run) -> None:
    for one in traced(run[1]):
        assert one.whole
        if one.operation.outcome == "ok":
            way = [hop for hop in one.span.children if hop.on_path and hop.kind == "message"]
            client = one.operation.node
            assert (way[0].node, way[0].name, way[-1].target, way[-1].name) == (client, "Request", client, "Reply")


def test_an_acknowledged_write_went_by_way_of_a_majority(run: Run) -> None:
    """Raft §5.3: an entry is committed once a majority holds it, so some other server is on the way of each."""
    for one in traced(run[1]):
        if one.operation.outcome == "ok" and one.operation.function == "write":
            touched = {hop.target for hop in one.span.children if hop.on_path and hop.kind == "message"}
            assert len({node for node in touched if node is not None and node < 3}) >= 2


def test_a_messages_time_is_its_links_and_no_more_where_nothing_else_takes_time(
    run: Run,
) -> None:
    for one in run[1]:
        step = one.step
        if step is not None and step.message is not None:
            assert step.message.due_ns is not None
            assert step.message.asked_ns <= step.message.left_ns <= step.message.due_ns <= step.arrived_ns
            assert step.arrived_ns <= step.served_ns <= step.time_ns


def test_every_message_that_was_sent_is_handled_or_marked_lost(run: Run) -> None:
    stored, found = run
    handled = Counter(one.step.message.kind for one in found if one.step is not None and one.step.message is not None)
    lost = Counter(one.lost.kind for one in found if one.lost is not None)
    assert stored.summary is not None
    metrics = stored.summary.metrics
    on_links = sum(1 for one in found if one.step and one.step.message and one.step.message.source != one.step.node)
    assert on_links <= metrics["messages_delivered"]
    for kind in handled:
        sent = metrics.get(f"messages_sent[type={kind}]")
        if sent is not None:  # a message to oneself is none
            assert handled[kind] + lost[kind] >= sent  # more with duplicates


@pytest.mark.costly
def test_chrome_slices_nest_and_flows_have_both_ends(run: Run) -> None:
    stored, found = run
    events = chrome_events(stored, found)
    flows: dict[Any, Counter[str]] = defaultdict(Counter)
    slices = defaultdict(list)
    for event in events:
        if event["ph"] in "sf":
            flows[event["id"]][event["ph"]] += 1
        if event["ph"] == "X":
            slices[event["pid"], event["tid"]].append((round(event["ts"] * 1000), round(event["dur"] * 1000)))
    assert all(ends == Counter("sf") for ends in flows.values())
    for on_thread in slices.values():
        open_until: list[int] = []
        for start_ns, length_ns in sorted(on_thread, key=lambda one: (one[0], -one[1])):
            while open_until and open_until[-1] <= start_ns:
                open_until.pop()
            assert not open_until or start_ns + length_ns <= open_until[-1]
            open_until.append(start_ns + length_ns)


def test_a_flow_begins_and_ends_inside_slices_of_the_nodes_threads(run: Run) -> None:
    stored, found = run
    events = chrome_events(stored, found)
    starts = {(event["pid"], event["tid"], event["ts"]) for event in events if event["ph"] == "X"}
    for event in events:
        if event["ph"] in "sf":
            assert (event["pid"], event["tid"], event["ts"]) in starts


def test_asynchronous_slices_close_in_the_reverse_order_of_opening(run: Run) -> None:
    stored, found = run
    stacks: dict[Any, list[tuple[str, float]]] = defaultdict(list)
    for event in chrome_events(stored, found):
        if event["ph"] == "b":
            stacks[event["cat"], event["id"]].append((event["name"], event["ts"]))
        if event["ph"] == "e":
            name, begun = stacks[event["cat"], event["id"]].pop()
            assert (name, begun <= event["ts"]) == (event["name"], True)
    assert not any(stacks.values())


def chrome_events(stored: StoredRun, found: list[TraceItem]) -> list[dict[str, Any]]:
    return list(chrome_trace.events(found, topology=topology_of(stored.plan), faults=[], end_ns=0))


PROPERTIES = (
    test_every_operation_that_ended_has_one_trace,
    test_spans_last_and_lie_inside_their_parents,
    test_the_parts_on_an_operations_path_add_up_to_its_time_without_a_gap,
    test_an_answered_operation_went_to_a_server_and_came_back,
    test_an_acknowledged_write_went_by_way_of_a_majority,
    test_a_messages_time_is_its_links_and_no_more_where_nothing_else_takes_time,
    test_every_message_that_was_sent_is_handled_or_marked_lost,
    test_chrome_slices_nest_and_flows_have_both_ends,
    test_a_flow_begins_and_ends_inside_slices_of_the_nodes_threads,
    test_asynchronous_slices_close_in_the_reverse_order_of_opening,
)


@pytest.mark.slow
@given(
    seed=st.integers(0, 10_000),
    cpu=st.booleans(),
    chaos=st.sets(st.integers(0, len(FAULTS) - 1), max_size=4).map(lambda chosen: tuple(sorted(chosen))),
)
@settings(max_examples=60)
def test_all_of_this_holds_whatever_the_seed_and_the_faults(seed: int, cpu: bool, chaos: tuple[int, ...]) -> None:
    for holds in PROPERTIES:
        holds(simulated(seed, cpu, chaos))


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.usefixtures("ray_session")
def test_all_of_this_holds_on_ray_but_for_what_a_killed_host_had_counted(tmp_path: Path) -> None:
    stored = door.run({**RAFT, "chaos": [FAULTS[0], FAULTS[4]]}, fabric="ray", store=tmp_path).runs[0].stored
    run = stored, list(trace_items(stored))
    for holds in PROPERTIES:
        if holds is not test_every_message_that_was_sent_is_handled_or_marked_lost:
            holds(run)


def test_a_store_without_a_leader_is_traced_too() -> None:
    _, found = simulated(1, False, (), "dynamo")
    ok = [one for one in traced(found) if one.operation.outcome == "ok"]
    assert len(ok) > 50
    assert all(one.whole for one in ok)


@pytest.mark.costly
def test_a_call_that_nobody_answers_is_a_request_and_one_wait(tmp_path: Path) -> None:
    """Though its node sets the timer anew for each other call, and answers others meanwhile."""
    code = """
from splitbrain.actors.service import Service

class Web(Service):
    async def on_read(self, key):
        return await self.call("db", "read", key, timeout_ns=300_000_000)
"""
    (tmp_path / "web.py").write_text(code)
    slow = {
        "name": "slow",
        "services": {"web": {"use": f"{tmp_path}/web.py:Web"}, "db": {"database": {"query": "1s", "cores": 100}}},
        "workload": {"calls": {"clients": 30, "rate": "100/s", "mix": {"read": "100%"}, "timeout": "2s"}},
        "duration": "2s",
        "record": "messages",
    }
    found = list(trace_items(door.run(slow, store=tmp_path).runs[0].stored))
    calls = [span for one in traced(found) for span in walk(one.span) if span.kind == "call"]
    assert len(calls) > 50
    for call in calls:
        assert sorted((part.kind, part.on_path) for part in call.children) == [("message", False), ("wait", True)]


def test_a_run_that_was_recorded_with_its_inputs_has_its_messages_too() -> None:
    (flight,) = RELEASED.glob("d2d33dd/store/*-ray-standby-*")
    found = [one for one in traced(list(trace_items(open_run(flight)))) if one.span.kind == "operation"]
    assert len(found) > 50
    assert all(one.whole for one in found)


def test_operations_that_are_told_late_are_traced_whole(monkeypatch: pytest.MonkeyPatch) -> None:
    """As on a busy Ray host, where what a handler tells leaves once all that was due has run."""
    late_ns = 40_000  # less than any message takes

    def entries(*given: Any, **window: Any) -> list[Entry]:
        told = list(exporter_entries.entries(*given, **window))
        moved = [Entry(one.time_ns + late_ns * isinstance(one.item, OperationSeen), one.node, one.item) for one in told]
        return sorted(moved, key=lambda one: one.time_ns)

    def operations(*given: Any, **window: Any) -> Iterator[Operation]:
        for one in exporter_entries.operations(*given, **window):
            moved = {name: getattr(one, name) for name in ("invoke_ns", "return_ns", "ended_ns")}
            yield structs.replace(one, **{name: at and at + late_ns for name, at in moved.items()})

    monkeypatch.setattr(spans, "entries", entries)
    monkeypatch.setattr(spans, "operations", operations)
    late = simulated.__wrapped__(1, False, (0,))
    test_an_answered_operation_went_to_a_server_and_came_back(late)
    test_the_parts_on_an_operations_path_add_up_to_its_time_without_a_gap(late)
    test_spans_last_and_lie_inside_their_parents(late)
