"""The shrinker's passes for programs, whose runs cost too much to try thousands, and the test for late convergence.

No pass changes the command, the clock, the topology, a time-out or the final phase. Without one of those, a correct
program may fail too.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.document_services import has_virtual_servers
from splitbrain.experiments.tools.search.counterexample.shrink import passes, schedule
from splitbrain.experiments.tools.search.counterexample.shrink.best import Best
from splitbrain.experiments.tools.search.counterexample.shrink.numbers import quantity
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, Path, at, replaced

LONGER_WAIT, LONGER_WAIT_IN_REAL_TIME = 6, 2  # times the final wait
MORE_WAIT_FOR_SERVERS_NS = 30 * SECOND  # their back-offs, and those of TCP, don't depend on the file's wait
FEW_SERVERS = (1, 2, 3, 4, 5)
FEW_OPERATIONS = (2, 4, 8, 16, 32, 64)  # on average in a run
FEW_CLIENTS = (1, 2, 3)


def has_program(document: Mapping[str, Any]) -> bool:
    """Whether a document's nodes are programs."""
    return isinstance(system := document.get("system"), dict) and "program" in system


def with_longer_wait(document: Document, *, is_real_time: bool = False) -> Document | None:
    """The same run of programs or servers with more time to converge before the final reads; None without those.

    Hunts and the shrinker choose the load, the latency and the faults, after which a correct program may need longer
    than the file's wait. So they report only what also fails in this run.
    """
    has_servers = has_virtual_servers(document)
    if not (has_servers or has_program(document)) or (final := plan_of(document).final) is None:
        return None
    is_real_time = is_real_time or at(document, ("system", "program", "clock")) == "real"
    wait_ns = final.wait_ns * (LONGER_WAIT_IN_REAL_TIME if is_real_time else LONGER_WAIT)
    if has_servers:
        wait_ns = final.wait_ns + MORE_WAIT_FOR_SERVERS_NS
    return {**document, "final": {**(document.get("final") or {}), "wait": duration_text(wait_ns)}}


def few_servers(best: Best) -> None:
    """Try a few small clusters."""
    counts = [count for count in FEW_SERVERS if count < schedule.node_count(best.document)]
    best.offer_any(smaller for count in counts for smaller in schedule.with_nodes(best.document, count))


def one_long_fault(best: Best) -> None:
    """Replace the faults by one that lasts the whole run, so that even the first operation meets it."""
    steps = best.document.get("chaos") or []
    faults = [{name: step[name]} for step in steps if (name := schedule.fault_of(step)) not in (None, "fault")]
    if any(at(fault, ("partition", "ring")) for fault in faults):  # a ring needs four servers
        faults.insert(0, {"partition": {"isolate": ["n0"]}})
    candidates = [{**best.document, "chaos": [{"at": "0s", **fault}]} for fault in faults]
    if best.document not in candidates:
        best.offer_any(candidates)


def few_operations(best: Best) -> None:
    """Try runs of a few operations: shorter ones, in which they overlap as before, and those with a lower rate."""
    for path in passes.workload_paths(best.document):
        best.offer_any(_with_few_operations(best.document, (*path, "rate")))


def _with_few_operations(document: Document, rate_path: Path) -> Iterator[Document]:
    rate, length_ns = quantity(at(document, rate_path)), duration_ns(document["duration"])
    if rate is None or rate.unit != "/s":
        return
    for count in (count for count in FEW_OPERATIONS if 2 * count <= rate.number * length_ns / SECOND):
        yield _scaled(document, float(count * SECOND / rate.number / length_ns))
        if document.get("chaos"):  # the program may survive short faults
            yield replaced(document, rate_path, f"{max(0.01, round(count * SECOND / length_ns, 2)):g}/s")


def _scaled(document: Document, factor: float) -> Document:
    """The run with its length and the times of its faults multiplied by a factor."""

    def scaled(text: Any, least_ms: int) -> str:
        ends_ms = (max(least_ms, round(duration_ns(end) * factor / MS)) for end in text.split(".."))
        return "..".join(duration_text(end_ms * MS) for end_ms in ends_ms)

    steps = [
        step | {key: scaled(step[key], key == "for") for key in ("at", "for", "start", "end") if key in step}
        for step in document.get("chaos") or []
    ]
    return {**document, "duration": scaled(document["duration"], 1), **({"chaos": steps} if steps else {})}


def few_clients(best: Best) -> None:
    """Try a few client processes."""
    for path in passes.workload_paths(best.document):
        before = at(best.document, (*path, "clients"))
        counts = [count for count in FEW_CLIENTS if before is None or count < before]
        best.offer_any(replaced(best.document, (*path, "clients"), count) for count in counts)


PASSES: dict[str, Callable[[Best], None]] = {
    "kinds of faults": passes.drop_kinds,
    "one fault": one_long_fault,
    "nodes": few_servers,
    "operations": few_operations,
    "steps": passes.drop_steps,
    "length": passes.end_earlier,
    "clients": few_clients,
    "order": passes.order_of_times,
}
ROUNDS = (
    (("kinds of faults", "one fault", "nodes"), 0),
    (("operations",), 3),
    (("steps", "length", "clients", "order"), 0),
    (("nodes", "operations"), 8),
    (("length",), 0),
)
"""The passes of each round, and its number of extra seeds."""
