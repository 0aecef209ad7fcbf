"""Runs and judges a drawn document on the simulator, wherever the document has come from."""

from contextlib import nullcontext
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.cluster.engine.early_sends import early_send_times
from splitbrain.cluster.fabric import SharedState
from splitbrain.cluster.failures import CannotStep, OutsideWrite
from splitbrain.cluster.observed_code import observing
from splitbrain.cluster.processes.hashes import short_hashes
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import servers_of
from splitbrain.experiments.measure.checkers.internal.servers_up import cause_in
from splitbrain.experiments.measure.checkers.own.errors import stop_search
from splitbrain.experiments.run.shared_state import note_on, private_document, private_names, repeated
from splitbrain.experiments.run.trial import CRASHED, LIVELOCK, Trial, plan_of_drawn, try_plan
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.shrink.programs import with_longer_wait
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import SERVERS_UP, without_mutant
from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.moved_crash import with_moved_crash
from splitbrain.experiments.tools.search.hunt.order_space import limit_note, timing_hint, why_no_orders
from splitbrain.experiments.tools.search.hunt.orders import OrderSearch, SeedWatch
from splitbrain.experiments.tools.search.hunt.reached import reached_in
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.young_cluster import FIRST_BOOT


class DrawnRun(NamedTuple):
    """A document to try, and what to look for in it."""

    seed: int
    space: SearchSpace
    document: dict[str, Any]
    file: Any  # the document's validated model
    properties: frozenset[str] | None  # as in `HuntTarget`
    unseen: tuple[str, ...]  # this and the rest as in `SeedBatch`
    orders: int | None
    deadline_s: float | None
    is_as_written: bool = False  # if so, the file's wait before the final reads must suffice
    is_watched: bool = False  # whether to note which code it reaches, even without orders


def try_with_orders(drawn: DrawnRun) -> Attempt:
    """Make the timed run of classes or programs, and if that passes, try its orders."""
    seed, space, document, file, properties, unseen, orders, deadline_s, _, is_watched = drawn
    plan = plan_of_drawn(document, file)
    watch = SeedWatch(plan) if orders != 0 or is_watched else None
    if properties is not None:  # only these are judged
        plan = replace(plan, check=tuple(name for name in plan.check if name in properties))
    with nullcontext() if watch is None else watch.probes:
        with observing(server.kind for server in servers_of(plan)) as remarks, early_send_times() as sends_ns:
            trial = try_plan(plan, with_digest=False, sometimes=unseen)
        private = private_names(plan, trial.shared)
        remarks |= {note_on([one]): True for one in trial.shared if one.name not in private}
        stop_search(trial.mistakes, f"in the run of seed {seed}")
        attempt = _attempt(drawn, document, _confirmed(trial, drawn) if trial.violated else trial)
        attempt = replace(_with_repetition(drawn, attempt, plan, trial.shared), remarks=remarks)
        if watch is None:
            return attempt
        if orders == 0:
            return replace(attempt, orders=watch.result())
        watch.shared.update(dict.fromkeys(trial.shared))
        why_not = why_no_orders(space, file, is_requested=orders is not None)
        watch.tried.why_not = why_not or ("a program can't run in virtual time" if trial.note else "")
        if attempt.violated or watch.tried.why_not:
            return replace(_with_crash_at_send(drawn, attempt, sends_ns), orders=watch.result())
        watch.tried.limit = limit_note(space, file)
        failing = OrderSearch(space, document, file, properties).try_orders(
            watch, seed, orders or watch.default_count(trial), by_cost=not orders, deadline_s=deadline_s
        )
    attempt = replace(attempt, decided=tuple(dict.fromkeys((*attempt.decided, *sorted(watch.tried.decided)))))
    attempt = replace(attempt, shared=tuple(watch.shared))
    if failing is None:
        watch.tried.timing_hint = timing_hint(file)
    else:
        failed = _attempt(drawn, *failing)
        attempt = replace(attempt, violated=failed.violated, right_violated=failed.right_violated, cause=failed.cause)
        attempt = replace(attempt, order=failing.document if failed.violated else None)
    return replace(attempt, orders=watch.result())


def _with_crash_at_send(drawn: DrawnRun, attempt: Attempt, sends_ns: list[int]) -> Attempt:
    """The attempt of a timed run with these early sends, or that of a run that crashes at one if only that fails."""
    if attempt.violated or not sends_ns:
        return attempt
    moved = with_moved_crash(drawn.document, sends_ns, stream(drawn.seed, "hunt", "early send"))
    if moved is None or not (trial := try_plan(plan_of_drawn(moved), with_digest=False)).violated:
        return attempt
    stop_search(trial.mistakes, f"in the run of seed {drawn.seed}")
    failed = _attempt(drawn, moved, _confirmed(trial, drawn._replace(document=moved)))
    return replace(failed, moved=moved, met=attempt.met, remarks=attempt.remarks) if failed.violated else attempt


def _with_repetition(drawn: DrawnRun, attempt: Attempt, plan: Plan, shared: tuple[SharedState, ...]) -> Attempt:
    """The attempt of a timed run that has changed this state, or that of its repetition if only that fails."""
    repetition = repeated(plan, shared, with_digest=False) if shared and not attempt.violated else None
    if repetition is not None and repetition.trial.violated:
        names, checks = repetition.plan.cluster.private_state or (), repetition.only_checks
        trial = try_plan(repetition.plan, with_digest=False)  # with its expectations
        failed = _attempt(drawn, private_document(drawn.document, names, checks), trial)
        attempt = replace(failed, private_state=names, only_checks=checks) if failed.violated else attempt
    return replace(attempt, shared=shared)


def try_virtual_servers(drawn: DrawnRun) -> Attempt:
    """Run servers in virtual time. The run is lost if they don't start, or do what the stepper can't emulate."""
    document, plan = drawn.document, plan_of_drawn(drawn.document, drawn.file)
    try:
        trial = try_plan(plan, sometimes=drawn.unseen, with_recording=True)  # a run with a digest is never cut off
        stop_search(trial.mistakes, f"in the run of seed {drawn.seed}")
        if CRASHED in trial.violated and not trial.is_livelock:  # their handlers are our code
            return Attempt(seed=drawn.seed, violated={}, lost=trial.reasons[CRASHED])
        if SERVERS_UP in trial.violated and not (trial.faults or trial.operations):
            return Attempt(seed=drawn.seed, violated={}, lost=trial.reasons[SERVERS_UP])
        attempt = _attempt(drawn, document, _confirmed(trial, drawn) if trial.violated else trial)
        reached = reached_in(trial)
        is_young = attempt.is_found and FIRST_BOOT in reached.scenarios  # it must not hide others that fail its check
        return replace(attempt, reached=reached, cause=attempt.cause or (FIRST_BOOT if is_young else ""))
    except CannotStep as error:
        return Attempt(seed=drawn.seed, violated={}, lost=str(error))
    except OutsideWrite as error:
        raise BadRequest(f"in the run of seed {drawn.seed}, {error}") from error


def _attempt(drawn: DrawnRun, document: dict[str, Any], trial: Trial) -> Attempt:
    """The result of a document's run. If that has failed, the document is run with the correct code too."""
    relevant = {name for name in trial.violated if drawn.properties is None or name in drawn.properties}
    also_without_mutant: frozenset[str] = frozenset()
    if relevant and (twin := without_mutant(document)) is not None:
        also_without_mutant = try_plan(plan_of_drawn(twin), with_digest=False).violated
    return Attempt(
        seed=drawn.seed,
        violated={name: trial.reasons[name] for name in sorted(relevant)},
        beside={name: trial.reasons[name] for name in sorted(trial.violated - relevant)},
        right_violated=tuple(sorted(relevant & also_without_mutant)),
        faults=trial.faults,
        met=trial.met,
        wall_s=trial.wall_s,
        is_cut_off=trial.is_cut_off,
        unknown=trial.unknown,
        decided=trial.decided,
        decided_limits=trial.decided_limits,
        gaps=trial.gaps,
        programs=short_hashes(trial.programs),
        cause=LIVELOCK if trial.is_livelock and CRASHED in relevant else cause_in(trial.violations.get(SERVERS_UP, ())),
        why_cut_off=trial.why_cut_off,
    )


def _confirmed(trial: Trial, drawn: DrawnRun) -> Trial:
    """A failing trial without the violations that a longer wait for its programs or servers removes."""
    longer = with_longer_wait(drawn.document, is_real_time=trial.note is not None)
    if longer is None or drawn.is_as_written or SERVERS_UP in trial.violated or trial.is_livelock:
        return trial
    again = try_plan(plan_of_drawn(longer), with_digest=True)  # a run with a digest is never cut off
    return replace(trial, violated=trial.violated & again.violated)
