"""Reports violations of the invariants that a protocol asserts on each node after each handler."""

from collections.abc import Sequence
from contextlib import suppress
from itertools import takewhile

from msgspec.structs import replace

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import QuorumForced
from splitbrain.cluster.journal import InvariantBroken, NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed, Recording, ServiceInfo, of_kinds
from splitbrain.experiments.measure.recording.partial import NotRecorded


def invariants(events: Sequence[Observed], topology: Topology, *, looked: bool = True) -> Verdict:
    """After each message and timer, every server's state satisfies the invariants that its protocol asserts.

    Some bugs change no response. For example, resending entries that a follower is known to hold only costs time. A
    protocol states its invariants in `Actor.check`, `Actor.check_with_peers` and `Actor.grows`.
    `Actor.check_with_history` also gets history variables, and has the same limits as `check_with_peers`.

    The simulator checks the invariants that you write even if the file does not list this check. Those of built-in
    systems are checked only if it does.

    Corner cases:

    These methods can't be `async` or yield, and a run under `python -O` is refused. `check_with_peers` is not called in
    a replay on Ray, nor for a Raft inside another actor; a replicated service that defines it gets unknown.

    Args:
        looked: whether invariants were checked during the run; only the simulator can.

    Returns: invalid with each node and the invariant that it violated; unknown if there are none, or they were not
        checked.
    """
    if not looked:
        return Verdict(
            valid="unknown",
            checked=0,
            reason="invariants were not checked: only the simulator can do that, during a run that names this check",
        )
    violations = first_in_reason(
        _violation(observed.event, topology.name(observed.node), observed.time_ns, _elections_at(observed, events))
        for observed in of_kinds(events, InvariantBroken)
        if isinstance(observed.event, InvariantBroken)
    )
    sentences = [violation.text for violation in violations]
    return Verdict(
        valid=not sentences,
        checked=len(topology.servers),
        method="assertions after each handler",
        reason=sentences[0] if sentences else "",
        evidence={"broken": sentences[:10]},
        violations=violations,
    )


def _violation(broken: InvariantBroken, node: str, time_ns: int, terms: tuple[int, ...]) -> Violation:
    after = f", {after_what(broken)}" if broken.after else ""
    text = f"assertion failed on {node}: {broken.invariant} (at {time_ns / 1e6:.1f} ms{after})"
    return Violation(property=broken.invariant, text=text, nodes=(node,), terms=terms, time_ns=time_ns)


def after_what(broken: InvariantBroken) -> str:
    """What the node had just done. The event's own text is part of the run's digest, so it is reworded here."""
    timer = broken.after.removeprefix("its timer ")
    if timer == broken.after:
        return f"after it received {broken.after}"
    return "after a sleep ended" if timer == "sleep" else f"after its {timer} timer fired"


def _elections_at(broken: Observed, events: Sequence[Observed]) -> tuple[int, ...]:
    """The term, if the node was a candidate when it broke an invariant, or had just been elected."""
    terms: tuple[int, ...] = ()
    with suppress(NotRecorded):
        for change in takewhile(lambda change: change.time_ns <= broken.time_ns, of_kinds(events, RoleChanged)):
            if change.node == broken.node and isinstance(event := change.event, RoleChanged):
                is_elected = event.role == "leader" and change.time_ns == broken.time_ns
                terms = (event.term,) if is_elected or event.role == "candidate" else ()
    return terms


def _judged_events(run: Recording) -> Sequence[Observed]:
    """A run's events. After a forced quorum they end where the final heal restarts servers that must stay down."""
    if not all(any(of_kinds(run.events, kind)) for kind in (InvariantBroken, QuorumForced)):
        return run.events
    starts_ns = (
        observed.time_ns for observed in of_kinds(run.events, NodeStarted) if observed.time_ns >= run.duration_ns
    )
    back_ns = next(starts_ns, None)
    return run.events if back_ns is None else [observed for observed in run.events if observed.time_ns < back_ns]


def _of_run(run: Recording) -> Verdict:
    """The verdict on a run or service; unknown if it states no invariants, or some of them were never checked."""
    verdict = invariants(_judged_events(run), run.topology, looked=run.looked)
    if verdict.valid is not False and not has_invariants(run):
        how = "assert them in a method `def check(self)` of the class"
        return Verdict(valid="unknown", checked=0, reason=f"the system states no invariants; {how}")
    unchecked = next((facts.unchecked for facts in _service_facts(run) if facts.unchecked), "")
    return replace(verdict, valid="unknown", reason=unchecked) if unchecked and verdict.valid is True else verdict


def has_invariants(run: Recording) -> bool:
    """Whether the class of a run's servers states invariants; true if it is not known."""
    services = _service_facts(run)
    return not services or any(facts.has_invariants for facts in services)


def _service_facts(run: Recording) -> list[ServiceInfo]:
    return [known for name, known in run.known_of.items() if run.topology.focus in ("", name)]


INVARIANTS = Checker(
    "invariants",
    invariants,
    _of_run,
    applies=has_invariants,
    properties=(
        "election safety",
        "leader completeness",
        "commit safety",
        "configurations overlap",
        "terms only grow",
        "bound on resends",
        "one leader under a lease",
        "forced members stay in order",
        "acknowledged entries are held",
        "everybody hears the latest",
    ),
    bytes_an_operation=0,
    any_order=True,
    detects_at_once=True,
)
