"""A whole exploration: search, save a failure as a file, and say what was covered."""

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.workload import Call
from splitbrain.experiments.explore.search import Failure, Limits, NeedsStalls, Search, Stop
from splitbrain.experiments.explore.space import Space
from splitbrain.experiments.explore.target import Bounds, Target
from splitbrain.experiments.orders.counterexample import document_of, save_order
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoreError

FOLDER = "found"


class Found(msgspec.Struct, frozen=True, kw_only=True):
    """A failing order that the simulator has confirmed."""

    violation: str
    reason: str
    order: list[dict[str, object]]  # as in the file
    file: str


class Explored(msgspec.Struct, frozen=True, kw_only=True):
    """The result of an exploration."""

    holds: bool | None  # within the bounds and assumptions; None: the search can't tell
    stop: Stop
    found: Found | None
    checks: list[str]  # those that judged some order
    never_judged: list[str]  # those whose verdict was unknown in every order
    servers: int
    bounds: Bounds
    has_final: bool
    calls: list[list[str]]  # the choices for each request
    states: int
    steps: int
    depth: int  # all orders of up to this many steps were checked
    is_cut_by_depth: bool
    unconfirmed: int  # steps that failed in the search, and not on the simulator
    cpu_s: float
    assumptions: list[str]
    notes: list[str]


def explore(target: Target, limits: Limits, store: Path, watch: Callable[[Search], None] = lambda _: None) -> Explored:
    """Search all orders of a target, and save the shortest that fails under `store`. Raises StoreError."""
    began_s = time.process_time()
    search, stop = searched(target, limits, watch)
    found = None if search.failure is None else _saved(target, search.failure, store)
    decided = search.decided | search.space.histories.decided
    unconfirmed = search.unconfirmed + (search.failure is not None and found is None)
    is_proven = stop == "finished" and not unconfirmed and not search.unjudged and bool(decided)
    plan = target.subject.plan
    return Explored(
        holds=False if found else True if is_proven else None,
        stop=stop,
        found=found,
        checks=[check for check in plan.check if check in decided],
        never_judged=[check for check in plan.check if check not in decided],
        servers=target.subject.topology.server_count,
        bounds=target.bounds,
        has_final=plan.final is not None,
        calls=[list(map(_call_text, calls)) for calls in target.calls],
        states=len(search.parents),
        steps=search.steps,
        depth=search.depth,
        is_cut_by_depth=search.is_cut_by_depth,
        unconfirmed=unconfirmed,
        cpu_s=round(time.process_time() - began_s, 2),
        assumptions=list(_assumptions(search)),
        notes=[*target.notes, *(() if found else _notes(search))],
    )


def searched(target: Target, limits: Limits, watch: Callable[[Search], None] = lambda _: None) -> tuple[Search, Stop]:
    """A search that has stopped, and why."""
    try:
        search = Search(Space(target, stalls=False), limits, watch)
        return search, search.run()
    except NeedsStalls:
        search = Search(Space(target, stalls=True), limits, watch)
        return search, search.run()


def _saved(target: Target, failure: Failure, store: Path) -> Found | None:
    """Save a failure as a file; None if a run of that file passes."""
    plan = target.subject.plan
    document = document_of(target.document, target.subject, plan.seed, failure.steps)
    path = store / FOLDER / f"{document['name']}-explored.yaml"
    origin = "Found by `splitbrain explore`, which tries shorter orders first."
    try:
        trial = save_order(document, path, violation=failure.violation, origin=origin)
    except OSError as error:
        raise StoreError(f"can't write {path}: {error.strerror}; choose another --store") from error
    if failure.violation not in trial.violated:
        return None
    reason = trial.reasons[failure.violation]
    return Found(violation=failure.violation, reason=reason, order=document["order"], file=str(path))


def _call_text(choice: tuple[NodeId, Call]) -> str:
    call = choice[1]
    return " ".join(filter(None, (call.function, call.key, "" if call.value is None else repr(call.value))))


def _assumptions(search: Search) -> Iterator[str]:
    transitions, plan = search.space.transitions, search.space.target.subject.plan
    yield "a node's messages to itself arrive at once, and a disk is slow only before a crash"
    yield "time passes only when a timer fires, and all clocks are right"
    if transitions.reads_clock:
        yield "servers read the clock: no other times were tried than 0 and the deadlines of timers"
    if transitions.draws:
        yield f"servers draw random numbers: only those of seed {plan.seed} were tried; --set seed=N tries others"
    if plan.final is not None:
        yield "the final phase ran once from each state, with the file's latencies"


def _notes(search: Search) -> Iterator[str]:
    space = search.space
    if space.transitions.has_unread_states:
        yield "some states of servers can't be compared, such as those with coroutines; that costs time, not coverage"
    if space.transitions.events and space.target.bounds.requests and not space.histories.has_success:
        yield "no operation succeeded in any order; the system may need more --timers or --depth"
    if search.unjudged:
        yield f"no check could judge {counted(search.unjudged, 'final phase')}"
