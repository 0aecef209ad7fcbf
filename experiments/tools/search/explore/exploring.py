"""A whole exploration: search, save a failure as a file, and say what was covered."""

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from itertools import filterfalse
from pathlib import Path

import msgspec

from splitbrain.actors.remarks import notes_in
from splitbrain.cluster.guard.watchdog import GRACE_S, Watchdog
from splitbrain.cluster.observed_code import observing
from splitbrain.experiments.define.plan.actors import servers_of
from splitbrain.experiments.results.judge.untested import clauses_of
from splitbrain.experiments.results.judge.verdicts import reads_operations
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.shared_state import names_in_checks, private_document, private_names, with_private
from splitbrain.experiments.run.trial import CRASHED
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.finding_paths import own_path
from splitbrain.experiments.tools.search.counterexample.livelock import keep_livelock, nears_limit
from splitbrain.experiments.tools.search.explore.fixed_space import FixedTimeSpace
from splitbrain.experiments.tools.search.explore.search import (
    ChangesActors,
    ChangesState,
    Failure,
    Limits,
    NeedsStalls,
    Search,
    Stop,
)
from splitbrain.experiments.tools.search.explore.space import Space
from splitbrain.experiments.tools.search.explore.symbolic_space import GlobalTimeSpace, LocalTimeSpace
from splitbrain.experiments.tools.search.explore.symbolic_time import NeedsNumbers
from splitbrain.experiments.tools.search.explore.target import Bounds, Choice, Target
from splitbrain.experiments.tools.search.orders.counterexample import document_of, save_order
from splitbrain.experiments.tools.search.orders.probes import is_users
from splitbrain.experiments.tools.search.orders.run import Subject

FOLDER = "found"
MOST_UNCONFIRMED = 200  # after which a search with all times leaves the rest of the budget to one with fixed times
ADDED_FOR = {
    "heal": "the links that were cut",
    "start": "the servers that were down",
    "sync": "the stalled disks that had nothing to write",
    "drop": "the messages that could no longer arrive in order",
}


class Found(msgspec.Struct, frozen=True, kw_only=True):
    """A failing order that the simulator has confirmed."""

    violation: str
    reason: str
    is_shortest: bool  # a crash with its restart counts as one step, and a stall as none
    order: list[dict[str, object]]  # as in the file
    file: str


class Explored(msgspec.Struct, frozen=True, kw_only=True):
    """The result of an exploration."""

    holds: bool | None  # within the bounds, and apart from `not_covered`; None: the search can't tell
    stop: Stop
    found: Found | None
    checks: list[str]  # those that judged some order
    never_judged: list[str]  # those whose verdict was unknown in every order
    servers: int
    bounds: Bounds
    has_final: bool
    has_exact_time: bool
    is_limited: bool  # whether a system does not claim to survive every delay and loss
    calls: list[list[str]]  # the choices for each request
    states: int
    steps: int
    depth: int  # all orders of up to this many steps were checked
    is_cut_by_depth: bool
    unconfirmed: int  # steps that failed in the search, and not on the simulator
    cpu_s: float
    not_covered: list[str]
    notes: list[str]
    doubts: list[str]  # why the search proves nothing, even as far as it got
    do_stalls_matter: bool = False  # if not, the result holds for any number of them
    is_in_order: bool = False  # whether links behave as TCP connections
    any_timer: bool = False  # whether any pending timer may fire, as `safe_with_any_timing` allows
    prefix_steps: int = 0  # with which all orders begin; `bounds`, `depth` and `is_shortest` count from there
    stuck: str = ""  # the call of the user's code that had not returned when the search stopped


def explore(target: Target, limits: Limits, store: Path, watch: Callable[[Search], None] = lambda _: None) -> Explored:
    """Search all orders of a target, and save the shortest that fails under `store`. Raises StoreError, BadRequest."""
    began_s = time.process_time()
    with Watchdog(None if limits.until_s is None else limits.until_s + GRACE_S) as watchdog:
        try:
            if livelock := _timed_livelock(target, store):
                return _unsearched(target, "violation", livelock, began_s=began_s)
        except KeyboardInterrupt:
            is_overdue = watchdog.is_overdue and not watchdog.is_interrupted
            ended = _unsearched(target, "budget" if is_overdue else "interrupt", None, began_s=began_s)
            return msgspec.structs.replace(ended, stuck=watchdog.ended[0])
        with observing((server.kind for server in servers_of(target.subject.plan)), may_profile=False) as remarks:
            search, stop = searched(target, limits, watch)
    if stop == "interrupt" and watchdog.is_overdue and not watchdog.is_interrupted:
        stop = "budget"
    target = search.space.target
    found = None if search.failure is None else _saved(target, search.failure, store)
    decided = search.decided | search.space.histories.decided
    if not found and _gap_of(search):
        decided = set(filterfalse(reads_operations, decided))
    unconfirmed = search.unconfirmed + (search.failure is not None and found is None)
    doubts = [] if found else doubts_of(search)
    is_proven = stop == "finished" and not doubts and not unconfirmed and not search.unjudged and bool(decided)
    plan = target.subject.plan
    return Explored(
        holds=False if found else True if is_proven else None,
        stop=stop,
        found=found,
        checks=[check for check in plan.check if check in decided],
        never_judged=[check for check in plan.check if check not in decided],
        servers=target.subject.topology.server_count,
        bounds=msgspec.structs.replace(target.bounds, stalls=0) if search.space.lacks_stalls() else target.bounds,
        has_final=plan.final is not None,
        has_exact_time=target.has_exact_time,
        is_limited=target.is_limited,
        calls=[list(map(_call_text, calls)) for calls in target.calls],
        states=len(search.parents),
        steps=search.steps,
        depth=search.depth,
        is_cut_by_depth=search.is_cut_by_depth,
        unconfirmed=unconfirmed,
        cpu_s=round(time.process_time() - began_s, 2),
        not_covered=list(_not_covered(search)),
        notes=[*target.notes, *_prefix_notes(search), *(() if found else _notes(search, stop)), *notes_in(remarks)],
        doubts=doubts,
        do_stalls_matter=search.space.stalls or search.space.do_stalls_matter(),
        is_in_order=target.is_in_order,
        any_timer=target.subject.setup.any_timer,
        prefix_steps=len(target.prefix.steps),
        stuck=watchdog.ended[0],
    )


def searched(target: Target, limits: Limits, watch: Callable[[Search], None] = lambda _: None) -> tuple[Search, Stop]:
    """A search that has stopped, and why. In its target, state that changes is private to each server."""
    plan = target.subject.plan
    while True:
        try:
            return _searched_in_spaces(target, limits, watch)
        except ChangesActors:
            target = target._replace(follows_invariants=True)
        except ChangesState as change:
            target = target._replace(shared=change.shared)
        if names := private_names(plan, target.shared):
            document = private_document(target.document, names)
            target = target._replace(document=document, subject=Subject(with_private(plan, names)))


def _searched_in_spaces(target: Target, limits: Limits, watch: Callable[[Search], None]) -> tuple[Search, Stop]:
    """Each space is searched only if the one before it gave no answer."""
    try:
        for kind, most in ((LocalTimeSpace, 1), (GlobalTimeSpace, MOST_UNCONFIRMED)):
            search, stop = _searched_in(partial(kind, target), limits._replace(unconfirmed=most), watch)
            if stop not in ("finished", "unconfirmed") or not (search.unconfirmed or search.untimed):
                return search, stop
        reason = "the simulator could not repeat an interleaving that the search found"
        if search.untimed and not target.has_exact_time:
            reason += ", whose steps may be less than 1 us apart (--exact-time rules that out)"
    except NeedsNumbers as error:
        reason = str(error)
    search, stop = _searched_in(partial(FixedTimeSpace, target), limits, watch)
    search.why_fixed_time = reason
    return search, stop


def _searched_in(space: Callable[..., Space], limits: Limits, watch: Callable[[Search], None]) -> tuple[Search, Stop]:
    """Stalls multiply the states, and most bugs need none, so they come second."""
    with suppress(NeedsStalls):
        search = Search(space(stalls=False), limits, watch)
        stop = search.run()
        if stop != "finished" or not search.space.lacks_stalls():
            return search, stop
    search = Search(space(stalls=True), limits, watch)
    return search, search.run()


def doubts_of(search: Search) -> list[str]:
    """Why a search proves nothing, even as far as it got."""
    causes = search.space.transitions.hidden.causes(set(names_in_checks(search.space.target.subject.plan)))
    if search.space.transitions.starts_early and search.space.target.bounds.crashes:
        causes = [*causes, "`start` sends before it saves, and no interleaving crashes between the two; save first"]
    if search.why_fixed_time and not causes:
        return [f"{search.why_fixed_time}, so not all times were tried; `splitbrain hunt` tries others"]
    return causes


def _gap_of(search: Search) -> str:
    """What leaves the checks of operations nothing to find in any order; empty if nothing does."""
    return next(clauses_of(search.space.histories.gaps), "")


def _timed_livelock(target: Target, store: Path) -> Found | None:
    """The livelock of a short timed run of a user's servers. Orders bound timers and deliveries, so they hide most."""
    if target.prefix.steps or not any(is_users(server.kind) for server in servers_of(target.subject.plan)):
        return None
    document = {key: value for key, value in target.document.items() if key != "order"} | {"duration": "1s"}
    if target.bounds.crashes:
        document["chaos"] = [{"at": "300ms", "crash": {"nodes": "all"}, "for": "100ms"}]
    path = store / FOLDER / f"{document['name']}-explored.yaml"
    if not nears_limit(document):
        return None
    try:
        with own_path(path, document, CRASHED) as path:
            kept = keep_livelock(document, path, origin="Found by `splitbrain explore` in a timed run.", budget_runs=1)
    except OSError as error:
        raise StoreError(f"can't write {path}: {error.strerror}; choose another --store") from error
    return kept and Found(violation=CRASHED, reason=kept.reason, is_shortest=True, order=[], file=str(path))


def _unsearched(target: Target, stop: Stop, found: Found | None, *, began_s: float) -> Explored:
    """The result of an exploration that has ended in its timed run."""
    return Explored(
        holds=False if found else None,
        stop=stop,
        found=found,
        checks=[],
        never_judged=[],
        servers=target.subject.topology.server_count,
        bounds=target.bounds,
        has_final=target.subject.plan.final is not None,
        has_exact_time=target.has_exact_time,
        is_limited=target.is_limited,
        calls=[],
        states=0,
        steps=0,
        depth=0,
        is_cut_by_depth=False,
        unconfirmed=0,
        cpu_s=round(time.process_time() - began_s, 2),
        not_covered=[],
        notes=["it ended in the timed run that looks for livelocks, so no interleaving was searched"],
        doubts=[],
    )


def _saved(target: Target, failure: Failure, store: Path) -> Found | None:
    """Save a failure as a file; None if a run of that file passes."""
    plan = target.subject.plan
    document = document_of(target.document, target.subject, plan.seed, failure.steps)
    name = f"{document['name']}-explored"
    origin = "Found by `splitbrain explore`, which tries shorter interleavings first."
    if given := len(target.prefix.steps):
        name += f"-after-{given}"  # the order that it began with may have the plain name
        origin += f" It began after {counted(given, 'step')} of a saved interleaving."
    if target.is_in_order:
        origin += " It kept links in order (--in-order)."
    path = store / FOLDER / f"{name}.yaml"
    try:
        with own_path(path, document, failure.violation) as path:
            trial = save_order(document, path, violation=failure.violation, origin=origin)
    except OSError as error:
        raise StoreError(f"can't write {path}: {error.strerror}; choose another --store") from error
    if failure.violation not in trial.violated:
        return None
    return Found(
        violation=failure.violation,
        reason=trial.reasons[failure.violation],
        is_shortest=failure.is_shortest,
        order=document["order"],
        file=str(path),
    )


def _call_text(choice: Choice) -> str:
    if (call := choice.call) is None:
        return "the workload's next transaction"
    return " ".join(filter(None, (call.function, call.key, "" if call.value is None else repr(call.value))))


def _not_covered(search: Search) -> Iterator[str]:
    """What a real run may do, and no order of this search did."""
    transitions, target = search.space.transitions, search.space.target
    yield "other requests, operators' commands, and faults of clocks and disks; the file's `chaos` is not used"
    if target.prefix.steps:
        yield "interleavings that begin with other steps, or with the same steps at other times"
    if target.is_in_order and (transitions.sends_unsaved or target.bounds.crashes):
        yield "messages that wait for a save of `start` before they enter their link"
    if transitions.sends_to_itself:
        yield "a node's message to itself that waits behind other messages, as with a busy CPU"
    if target.bounds.crashes and transitions.read_by_peers:
        yield "`check_with_peers` while a server is down: a crashed server restarts at once"
    if transitions.draws:
        yield f"other random numbers than those of seed {target.subject.plan.seed}; try --set seed=N"
    if target.subject.plan.final is not None:
        yield "other interleavings within the final phase: it ran once from each state, with the file's latencies"


def _prefix_notes(search: Search) -> Iterator[str]:
    prefix = search.space.target.prefix
    if prefix.steps and search.failure is not None and len(search.failure.steps) <= len(prefix.steps):
        yield "the saved steps fail by themselves; give --after a lower number to search from an earlier state"
    for action, count in Counter(step.action for step in prefix.added).items():
        yield f"the saved steps were followed by {counted(count, f'`{action}` step')}, for {ADDED_FOR[action]}"


def _notes(search: Search, stop: Stop) -> Iterator[str]:
    space = search.space
    if space.stalls and stop in ("budget", "states"):
        yield "--stalls 0 leaves out slow disks, and has far fewer states"
    if space.transitions.has_unread_states:
        yield "some states of servers can't be compared, such as those with coroutines; that costs time, not coverage"
    if space.transitions.events and space.target.bounds.requests and not space.histories.has_success:
        yield "no operation succeeded in any interleaving; the system may need more --timers or --depth"
    elif gap := _gap_of(search):
        yield f"{gap} in any interleaving; if the system is right, it needs more --timers or --depth"
    if search.unjudged:
        yield f"no check could evaluate {counted(search.unjudged, 'final phase')}"
