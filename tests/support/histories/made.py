"""Recordings made by hand or by Hypothesis, for whoever measures them."""

from typing import Any

from hypothesis import strategies as st

from splitbrain.actors.errors import ERRORS
from splitbrain.actors.history import Operation
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import FaultRecord, Recording, Unsent

MS = 1_000_000
NEAR, FAR = "us-east-1", "eu-west-1"
TOPOLOGY = Topology((NEAR, NEAR, FAR, NEAR, FAR), 3)  # three servers; client nodes 3 and 4
DURATION_MS, WARM_UP_MS = 1_000, 100
DEFINITE = [name for name, row in ERRORS.items() if row.outcome == "fail"]


def operation(
    intended_ms: int, took_ms: int | None, *, late_ms: int = 0, node: int = 3, function: str = "read",
    outcome: str = "ok", error: str | None = None, number: int = 0,
) -> Operation:  # fmt: skip
    """An operation that was sent `late_ms` after it was meant to be; `took_ms` counts from the sending."""
    sent_ns = (intended_ms + late_ms) * MS
    ended_ns = None if took_ms is None else sent_ns + took_ms * MS
    return Operation(
        process=number, node=node, workload="register", function=function, key="k1", value=None,
        intended_ns=intended_ms * MS, invoke_ns=sent_ns, return_ns=None if outcome == "info" else ended_ns,
        outcome=outcome, error=error, ended_ns=ended_ns,  # type: ignore[arg-type]
    )  # fmt: skip


def fault(at_ms: int, *, kind: str = "crash", nodes: tuple[int, ...] = (0,), number: int = 0) -> FaultRecord:
    at_ns = at_ms * MS
    return FaultRecord(
        number=number, fault=kind, planned_ns=at_ns, injected_ns=at_ns, healed_ns=None, nodes=nodes, detail=""
    )


def recording(history: list[Operation] = [], **more: Any) -> Recording:  # noqa: B006 - never changed
    fields: dict[str, Any] = {
        "topology": TOPOLOGY, "duration_ns": DURATION_MS * MS, "warm_up_ns": WARM_UP_MS * MS,
        "end_ns": (DURATION_MS + 50) * MS, "events": [], "faults": [], "skipped": [],
        "traffic": Traffic(sent=10, dropped=3, delivered=7, bytes=0),
    }  # fmt: skip
    return Recording(history=sorted(history, key=lambda one: one.invoke_ns), **(fields | more))


def figures(history: list[Operation] = [], **more: Any) -> dict[str, float | None]:  # noqa: B006
    return measure(recording(history, **more))


OUTCOMES = st.sampled_from(
    [("ok", None), ("info", "timed-out"), ("info", "no-answer"), *(("fail", name) for name in DEFINITE)]
)
OPERATIONS = st.lists(
    st.builds(
        lambda intended, took, late, node, function, how, number: operation(
            intended, took, late_ms=late, node=node, function=function, outcome=how[0], error=how[1], number=number
        ),
        st.integers(0, DURATION_MS), st.integers(0, 300), st.integers(0, 50), st.sampled_from([3, 4]),
        st.sampled_from(["read", "write"]), OUTCOMES, st.integers(0, 9),
    ),
    max_size=40,
)  # fmt: skip
UNSENT = st.lists(
    st.builds(Unsent, st.sampled_from([3, 4]), st.integers(0, DURATION_MS).map(lambda ms: ms * MS)), max_size=8
)
