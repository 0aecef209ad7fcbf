"""A whole hunt: read the file, search, store the failing runs, and save the progress."""

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.actors.remarks import notes_in
from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.guard.watchdog import Watchdog
from splitbrain.cluster.sim.interrupts import Interrupts
from splitbrain.cluster.user_class import NoSuchClass, load_class, written_at
from splitbrain.experiments.define.selection import Selection
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.parts import WrongSettings, systems_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.define.spec.warning_checks import idle_mutant
from splitbrain.experiments.results.judge.untested import clauses_of
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.activity import Activity, published
from splitbrain.experiments.run.shared_state import note_on
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.finding_paths import failure_in
from splitbrain.experiments.tools.search.counterexample.shrink import Progress as Shrinking
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Path as Place
from splitbrain.experiments.tools.search.counterexample.shrink.paths import at
from splitbrain.experiments.tools.search.hunt import saved_progress
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.findings import Finding
from splitbrain.experiments.tools.search.hunt.keeping import (
    file_of,
    files_of,
    keep,
    keep_as_drawn,
    kept_earlier,
    restore,
    violation_of,
)
from splitbrain.experiments.tools.search.hunt.kinds import hunt_kind
from splitbrain.experiments.tools.search.hunt.order_tally import OrderReport
from splitbrain.experiments.tools.search.hunt.other_machines import try_on_cluster
from splitbrain.experiments.tools.search.hunt.programs import SOME_OK
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.properties import judges_of
from splitbrain.experiments.tools.search.hunt.reached import ReachReport
from splitbrain.experiments.tools.search.hunt.real_runs import RealRuns, real_runs
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.servers import SOME_ANSWERED
from splitbrain.experiments.tools.search.hunt.stopped import Stopped
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, draw_document, judged_by, swarm_of, with_mutant
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, has_calm, space_of

SAVE_EVERY_S = 2.0
MOST_CAUSES = 5  # of crashes that are shrunk
NO_FAULT = "no fault was injected in any run"
BEFORE_RESUMING = "This file was saved before the hunt resumed."
SAMPLED_DOCUMENTS = 40  # documents to draw before reporting that a mutant has no effect


class HuntResult(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a hunt."""

    found: list[Finding]
    runs: int  # in total, including those before an interruption
    never_seen: list[str]  # lines of `sometimes` that no run satisfied
    runs_s: float  # runs per second, in this call
    faults: int  # injected in all runs
    accused: list[Attempt]  # runs that the correct code fails too: a bug of splitbrain or of the system
    lost: list[Attempt]  # seeds whose worker failed
    cut_off: list[int]  # seeds of runs that took too many steps and were not checked
    interrupted: bool = False
    never_judged: dict[str, str] = {}  # checker or expectation -> why; it was unknown in every run
    judged: bool = True  # False: a run was stuck, or most were cut off or unknown, so finding nothing is no pass
    notes: tuple[str, ...] = ()  # remarks on the faults that were drawn
    orders: OrderReport = msgspec.field(default_factory=OrderReport)  # what the search of orders has tried
    untested: tuple[str, ...] = ()  # what no timed run has tested, if nothing was found
    stopped: Stopped | None = None  # the seed that the budget has cut off, or that has filled the memory
    why_unjudged: str = ""  # if `judged` is False
    reached: ReachReport | None = None  # what servers in virtual time have reached


def read_target(
    file: Path, *, sets: Mapping[str, str] | None = None, mutant: str | None = None, variant: Selection = None
) -> HuntTarget:
    """Read a file and return the target of its hunt.

    Raises: splitbrain.experiments.define.spec.InvalidFile; BadRequest for an unknown mutant or variant.
    """
    return target_in(swarm_of(file, sets, variant=variant), mutant)


def target_in(swarm: Swarm, mutant: str | None) -> HuntTarget:
    """The target of a hunt over a file that is already read. Raises BadRequest as `read_target`."""
    system = swarm.spaces[0].system
    if mutant is None:
        return HuntTarget(swarm)
    from splitbrain.chaos.zoo import MUTANTS, is_own  # imported here: the zoo loads every system

    if not system:
        return _custom_target(swarm, mutant, ("services", _service_of(swarm, mutant)))
    if is_own(mutant):
        return _custom_target(swarm, mutant)
    mutants = MUTANTS.get(system, {})
    if mutant not in mutants:
        hint = (
            did_you_mean(mutant, mutants)
            if mutants
            else ("there are no built-in mutants of it; write path/to/file.py:ClassName")
        )
        raise BadRequest(f"--mutant {mutant}: {short_name(system)} has no such mutant; {hint}")
    judges = judges_of(system, mutant)
    return _without_idle_variants(HuntTarget(judged_by(with_mutant(swarm, mutant), judges), mutant, judges))


def _without_idle_variants(target: HuntTarget) -> HuntTarget:
    """Drop the variants in which the mutant has no effect, unless that is all of them."""
    alone = [target.swarm._replace(spaces=(space,)) for space in target.swarm.spaces]
    effective = [swarm.spaces[0] for swarm in alone if idle_in(target._replace(swarm=swarm)) is None]
    return target._replace(swarm=target.swarm._replace(spaces=tuple(effective) or target.swarm.spaces))


def _custom_target(swarm: Swarm, mutant: str, path: Place = ("system",)) -> HuntTarget:
    """The target for a user's class, or a mutant of one of several services. All checkers count.

    The property that such a mutant breaks is not known.

    Args:
        path: the key path of the system or service that the mutant replaces.
    """
    from splitbrain.chaos.zoo import mutant_class  # imported late, as in `target_in`

    mutated = with_mutant(swarm, mutant, path)
    try:
        for name in at(swarm.spaces[0].base, path):
            if name in SYSTEMS:
                mutant_class(name, mutant)
        for space in mutated.spaces:
            systems_of(file_model().model_validate(space.base))
    except (NoSuchClass, WrongSettings) as error:
        raise BadRequest(f"--mutant {mutant}: {error}") from error
    return HuntTarget(mutated, mutant)


def _service_of(swarm: Swarm, mutant: str) -> str:
    """The name of the service that a mutant applies to. Raises BadRequest if there is none, or several."""
    from splitbrain.chaos.zoo import MUTANTS, is_own  # imported late, as in `target_in`

    systems = systems_of(file_model().model_validate(swarm.spaces[0].base))
    try:
        kind = load_class(mutant) if is_own(mutant) else None
    except NoSuchClass as error:
        raise BadRequest(f"--mutant {mutant}: {error}") from error
    if kind is None:
        matching = [name for name, system in systems.items() if mutant in MUTANTS.get(system.name, {})]
    else:
        bases = {written_at(base) for base in kind.__mro__[1:]}
        matching = [name for name, system in systems.items() if written_at(system.kind) in bases]
    if len(matching) == 1:
        return matching[0]
    if matching:
        hint = "say in the file which one has it, as services: {db: {raft: {mutant: ...}}}"
        raise BadRequest(f"--mutant {mutant}: it goes with {' and '.join(matching)}; {hint}")
    remedy = "write path/to/file.py:ClassName" if kind is None else "derive it from the class of one of them"
    raise BadRequest(f"--mutant {mutant}: it is not a faulty version of {' or '.join(systems)}; {remedy}")


def idle_in(target: HuntTarget) -> str | None:
    """If the mutant has no effect in any drawn run, a message with the setting that it needs; else None."""
    if target.mutant is None:
        return None
    reason = None
    for seed in range(SAMPLED_DOCUMENTS):
        reason = idle_mutant(file_model().model_validate(draw_document(target.swarm, seed, calm=has_calm(target))))
        if reason is None:
            return None
    return reason


def hunt(
    target: HuntTarget,
    effort: Effort,
    store: Path,
    *,
    first: int,
    resume: bool = False,
    shrink_runs: int | None = None,
    told: Callable[[Progress], None],
    told_of_shrinking: Callable[[Shrinking], None] | None = None,
    on_note: Callable[[str], None] = lambda _: None,
) -> HuntResult:
    """Run a hunt and save each failing run as a file; with `effort.until_found`, only the first.

    Args:
        first: the first seed.
        resume: continue where an earlier hunt of the same file, mutant and first seed stopped, and try its lost
            seeds again.
        shrink_runs: the budget of runs for shrinking; only the first finding of each kind is shrunk, or
            with real servers rerun. None: the default for its system.
        on_note: called with each line on what is reused.

    Raises: StoreError; as `confirmed`; splitbrain.cluster.fabric.FabricError if the Ray cluster is unavailable.
    """
    kind = target.swarm.kind
    if shrink_runs is None:
        shrink_runs = kind.shrink_runs
    target = target._replace(first=first)
    progress, notes = saved_progress.begin(
        store, target, first, resume=resume, runs=effort.runs, until_found=effort.until_found
    )
    for note in notes:
        on_note(note)
    path = saved_progress.path_of(store, target, first)
    before, began_s = progress.done - len(progress.lost), time.monotonic()
    written_s = began_s

    def noted(now: Progress) -> None:
        nonlocal written_s
        keeper.write_new()
        update(done=now.done, failed=len(now.found))
        told(now)
        if time.monotonic() - written_s > SAVE_EVERY_S:
            written_s = time.monotonic()
            saved_progress.save(path, now)

    remote, deadline_s = None, None if effort.budget_s is None else began_s + effort.budget_s
    if effort.address is not None and kind.compares_machines:
        remote = partial(try_on_cluster, target, effort.address, deadline_s=deadline_s)
    activity = Activity(kind="hunt", name=target.name, total=effort.runs, done=progress.done, budget_s=effort.budget_s)
    with real_runs(target, effort, store) as real, published(store, activity, keep=True) as update:
        keeper = _Keeper(target, effort, store, real, shrink_runs, told_of_shrinking, progress)
        keeper.earlier.update(attempt.seed for attempt in progress.found)
        unfinished, in_real_time = None, partial(real.try_batches, deadline_s=deadline_s) if real else None
        try:
            if progress.lost or not (progress.found and effort.until_found):
                unfinished = search(target, progress, effort, noted, in_real_time, remote=remote)
        except KeyboardInterrupt:
            keeper.is_interrupted = True
        except FabricError, StoreError:
            saved_progress.save(path, progress)
            raise
        saved_progress.save(path, progress)
        stopped = None if unfinished is None else unfinished.stopped
        if unfinished is not None and stopped is None:
            progress.take(unfinished)
        took_s = max(time.monotonic() - began_s, 1e-9)
        if progress.found:
            update(state="rerunning" if real else "shrinking")
            keeper.shrink_all(deadline_s)
            if unfinished is None and not keeper.is_interrupted:
                saved_progress.save(path, msgspec.structs.replace(progress, has_ended=True))
        kept, interrupted = keeper.findings(), keeper.is_interrupted
        update(state="interrupted" if interrupted else "finished", done=progress.done, failed=len(kept))
    return _result(target, progress, kept, stopped, runs_s=(progress.done - before) / took_s, interrupted=interrupted)


class _Keeper(msgspec.Struct):
    """Saves the findings of a hunt. Each is written as it was drawn when it is found, and shrunk after the search."""

    target: HuntTarget
    effort: Effort
    store: Path
    real: RealRuns | None
    shrink_runs: int
    told: Callable[[Shrinking], None] | None
    progress: Progress
    is_interrupted: bool = False
    kept: dict[int, Finding] = {}  # by seed
    earlier: set[int] = set()  # the seeds found before the hunt resumed, whose files may be shrunk

    def findings(self) -> list[Finding]:
        """Those that have a file, in seed order."""
        return [self.kept[attempt.seed] for attempt in self._found() if attempt.seed in self.kept]

    def write_new(self) -> None:
        """Write the findings that this call of `hunt` has not written yet. An interrupt waits for that."""
        if new := [attempt for attempt in self._found() if attempt.seed not in self.kept]:
            with Interrupts():
                for attempt in new:
                    self._write(attempt)

    def shrink_all(self, deadline_s: float | None) -> None:
        """After the deadline, a call of the user's code that does not return ends the shrinking too."""
        watchdog = Watchdog(deadline_s, ends_slow_work=False)
        try:
            self.write_new()
            with watchdog:
                for index, attempt in enumerate(self._found()):
                    if self.is_interrupted or watchdog.is_interrupted or watchdog.is_overdue:
                        break
                    watchdog.label = f"shrinking seed {attempt.seed}"
                    self._shrink(index, attempt, watchdog)
        except KeyboardInterrupt:
            self.is_interrupted |= not watchdog.is_overdue
        self.is_interrupted |= watchdog.is_interrupted

    def _found(self) -> list[Attempt]:
        return self.progress.found[:1] if self.effort.until_found else self.progress.found

    def _write(self, attempt: Attempt) -> None:
        seed, runs = attempt.seed, attempt.seed - self.progress.first + 1
        failure = self.progress.failures.get(seed)
        path = None if failure is None else file_of(self.target, seed, self.store, failure)
        if path is not None and seed in self.earlier:
            with suppress(InvalidFile):  # a file that is damaged is written again
                self.kept[seed] = kept_earlier(self.target, attempt, runs=runs, path=path, note=BEFORE_RESUMING)
                return
        self.kept[seed] = keep_as_drawn(self.target, attempt, runs=runs, store=self.store)
        self.progress.failures[seed] = failure_in(Path(self.kept[seed].file))

    def _shrink(self, index: int, attempt: Attempt, watchdog: Watchdog) -> None:
        def told(progress: Shrinking) -> None:
            if watchdog.is_interrupted or watchdog.is_overdue:  # it has ended an earlier stage of the shrinking
                raise KeyboardInterrupt
            if self.told is not None:
                self.told(progress)

        is_new, runs = _is_new_kind(attempt, self.findings()[:index]), self.kept[attempt.seed].runs
        budget, rerun = (self.shrink_runs, self._rerun) if is_new else (0, lambda _: ())
        files, path = files_of(self.kept[attempt.seed]), Path(self.kept[attempt.seed].file)
        try:
            finding = keep(
                self.target, attempt, runs=runs, store=self.store, shrink_runs=budget, told=told, rerun=rerun, path=path
            )
        except KeyboardInterrupt:
            restore(files)  # they may be at another stage than the summary would say
            raise
        if attempt.seed in self.earlier and (self.is_interrupted or watchdog.is_interrupted or watchdog.is_overdue):
            restore(files)
            return
        self.kept[attempt.seed] = finding
        if is_new and not (attempt.ends_hunt or watchdog.is_interrupted or watchdog.is_overdue):
            confirm = hunt_kind(space_of(self.target, attempt).system_kind).confirm
            self.kept[attempt.seed] = confirm(finding, self.effort, self.store)

    def _rerun(self, document: dict[str, Any]) -> Iterator[Attempt]:
        try:
            yield from self.real.rerun(document, self.effort.reruns) if self.real else ()
        except KeyboardInterrupt:
            self.is_interrupted = True


def _is_new_kind(attempt: Attempt, kept: list[Finding]) -> bool:
    """Whether no finding has its check and its cause. Only the first `MOST_CAUSES` causes count."""
    violation = violation_of(attempt)
    causes = {finding.cause for finding in kept if finding.violation == violation}
    return attempt.cause not in causes and len(causes) < MOST_CAUSES


def _result(
    target: HuntTarget,
    progress: Progress,
    kept: list[Finding],
    stopped: Stopped | None,
    *,
    runs_s: float,
    interrupted: bool,
) -> HuntResult:
    stopped = stopped if stopped and stopped.took_s else None
    why_unjudged = "" if kept or progress.accused else _why_unjudged(target, progress, stopped, interrupted=interrupted)
    return HuntResult(
        found=kept,
        runs=progress.done,
        never_seen=[line for line in target.swarm.sometimes if line not in progress.seen],
        runs_s=runs_s,
        faults=progress.faults,
        accused=progress.accused,
        lost=progress.lost,
        cut_off=progress.cut_off,
        interrupted=interrupted,
        never_judged=progress.never_judged,
        judged=not why_unjudged,
        why_unjudged=why_unjudged,
        stopped=stopped,
        notes=tuple(_notes(target, progress)),
        orders=progress.orders.report(progress.done),
        reached=progress.reached.report(progress.done),
        untested=() if kept else tuple(f"{clause} in any timed run" for clause in clauses_of(progress.gaps)),
    )


def _why_unjudged(target: HuntTarget, progress: Progress, stopped: Stopped | None, *, interrupted: bool) -> str:
    """Why a hunt that has found nothing does not pass; "" if it does."""
    if stopped is not None and stopped.is_stuck:
        return stopped.text()
    if not progress.done and not interrupted:
        return "no run ended within the budget" + (f"; {stopped.text()}" if stopped else "")
    runs = progress.done - len(progress.lost)
    is_unanswered = any(line not in progress.seen for line in {SOME_OK, SOME_ANSWERED} & {*target.swarm.sometimes})
    why = progress.unjudged.why_too_many(runs)
    return why or ("no operation succeeded in any run" if runs and is_unanswered else "")


def _notes(target: HuntTarget, progress: Progress) -> Iterator[str]:
    yield from target.swarm.notes
    yield from progress.profile.notes()
    yield from notes_in(progress.remarks)
    if progress.found and (shared := [one for one in progress.shared if note_on([one]) not in progress.remarks]):
        yield note_on(shared)
    if any(attempt.ends_hunt for attempt in progress.found):
        yield "a hunt ends at its first livelock, since each takes seconds to prove"
    is_expected = target.swarm.is_slow and (progress.found or not any(s.kinds for s in target.swarm.spaces))
    if progress.done and not progress.faults and not is_expected:
        yield NO_FAULT
    if seeds := progress.restarting:  # a gap would not show a rare hang, since any other run rules it out
        yield (
            f"{counted(len(seeds), 'run')} passed while a server was still restarting, first with seed {seeds[0]}; "
            "to see whether it hangs, add `final:` with a `wait` above `restart_within`"
        )
