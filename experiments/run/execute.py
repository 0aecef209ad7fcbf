"""Takes one plan to its summary: creates the folder, runs the plan on its fabric, finalises and judges it."""

import gc
import secrets
import shutil
import traceback
from collections.abc import Callable, Collection, Iterator
from contextlib import closing, contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.cluster.fabric import FabricError, FabricResult, NodeFailed, Progress, unwatched
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.failures import ActorMistake, CannotStep, ClientMistake, OutsideWrite
from splitbrain.cluster.journal import Follow, Written
from splitbrain.cluster.sim.interrupts import Interrupts, watched
from splitbrain.cluster.user_class import load_module
from splitbrain.cluster.user_state import has_users_servers
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.programs import clock_of, has_programs, on_best_clock
from splitbrain.experiments.define.plan.real_servers import has_real_servers, load_clients
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem, problem_text
from splitbrain.experiments.define.spec.systems import user_code_error
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store import StoreError, Summary, create, drop_journals
from splitbrain.experiments.results.store.description import SUMMARY
from splitbrain.experiments.results.store.errors import is_interrupt, is_out_of_memory
from splitbrain.experiments.results.store.folder import OpenRun
from splitbrain.experiments.results.store.recorded import Entries
from splitbrain.experiments.results.store.tables import HISTORY
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.analysis import Analysis
from splitbrain.experiments.run.collecting import seldom_collected
from splitbrain.experiments.run.recorder import RunRecorder


class Finished(msgspec.Struct, frozen=True, kw_only=True):
    """A run that is over, however it ended."""

    path: Path
    plan: Plan
    summary: Summary
    recording: Recording | None  # None: nothing readable was recorded, or another process has judged it
    is_reused: bool = False  # it was taken from the store instead of being run


def new_group() -> str:
    """A name for the runs that are started together."""
    return f"g{secrets.token_hex(4)}"


def execute(
    plan: Plan,
    store: Path,
    *,
    group: str,
    watch: Callable[[Progress], None],
    source: bytes | None = None,
    folders: Collection[Path] = (),
    address: str | None = None,
    metered: bool = False,
    second_core: bool = False,
    group_size: int = 0,
    simulated: Callable[[Path, Follow], FabricResult] | None = None,
    queued_ns: int | None = None,
    machines: Collection[str] | None = None,
    while_running: runner.WhileRunning = nullcontext,
    replaces: Path | None = None,
) -> Finished:
    """Run one plan and keep what happened in a folder of the store.

    A failing fabric, an exception in a node, or an interrupt ends the run early. Its folder is still closed properly,
    and the summary gives the reason. The plan in the folder has the clock that its programs have used.

    Args:
        group: the name shared by the runs of one command.
        source: the experiment file as it was given, if there is one.
        folders: as in `run_plan`.
        address: of a running Ray cluster.
        metered: pass the run's metrics to `watch` too.
        second_core: let a second process finalise and judge a long simulated run. Its recording is not returned then.
        group_size: how many runs the group should have, so that readers notice lost ones; 0: not known.
        simulated: replaces the fabric for a run that has already ended; it writes its journals into the folder.
        queued_ns: as in `create`.
        machines: the ids of the Ray nodes that the caller has reserved for the run.
        while_running: as in `run_plan`.
        replaces: the folder of an earlier run of the plan in this group. It is removed only if this run is complete.

    Raises: StoreError if the store can't be written to; InvalidFile for an error in the user's code, and then the run
        is stored as failed; KeyboardInterrupt if that comes before anything is recorded, and then no folder is left;
        also if it comes while the summary is written, and then the run is stored whole.
    """
    plan = to_run(plan)
    load_clients(plan)
    for place in plan.own_functions:  # so that the run keeps copies of their files
        load_module(place, "function")
    execution = _Execution(
        store,
        group,
        watch,
        source,
        folders,
        address,
        metered,
        second_core,
        group_size,
        simulated,
        queued_ns,
        machines,
        while_running,
        replaces,
    )
    if clock_of(plan) != "auto":
        return execution.run(plan)
    return on_best_clock(plan, partial(execution.run, may_fall_back=True))


class _LastProgress(msgspec.Struct):
    """Passes a run's progress on, and keeps the last report."""

    watch: Callable[[Progress], None]
    last: Progress | None = None

    def __call__(self, progress: Progress) -> None:
        self.last = progress
        self.watch(progress)

    def repeat(self) -> None:
        """Report the last progress again, at which `watch` interrupts a run that is not in the main thread."""
        if self.last is not None:
            self.watch(self.last)

    def report_end(self) -> None:
        if self.last is not None and not self.last.boot:
            self.watch(msgspec.structs.replace(self.last, is_over=True))


class _Execution(msgspec.Struct, frozen=True):
    """The arguments of `execute`, which may need a second run for programs."""

    store: Path
    group: str
    watch: Callable[[Progress], None]
    source: bytes | None
    folders: Collection[Path]
    address: str | None
    metered: bool
    second_core: bool
    group_size: int
    simulated: Callable[[Path, Follow], FabricResult] | None
    queued_ns: int | None
    machines: Collection[str] | None
    while_running: runner.WhileRunning
    replaces: Path | None

    def run(self, plan: Plan, note: str | None = None, *, may_fall_back: bool = False) -> Finished:
        """One run in a new folder, with this note in its summary.

        Raises: CannotStep if `may_fall_back` is set; the folder is removed then, since another run replaces it.
        """
        second_core = self.second_core and not kind_of(plan).has_pipes
        with (
            watched(bool(plan.own_functions) and plan.fabric == SIMULATOR),  # one interrupt covers run and checks
            seldom_collected(),
            create(
                self.store,
                plan,
                group=self.group,
                source=self.source,
                group_size=self.group_size,
                queued_ns=self.queued_ns,
            ) as folder,
            _written(folder, plan),
            closing(RunRecorder(folder.path, plan, second_core=second_core)) as recorder,
        ):
            analysis, repetition, mistake = Analysis(plan), None, None
            try:
                mistake = self._run_fabric(analysis, folder, recorder, may_fall_back=may_fall_back)
                result = analysis.result
                if note is not None:
                    analysis.result = result = msgspec.structs.replace(result, notes=(note, *result.notes))
                if not (analysis.failed or result.interrupted) and (result.shared or _hosts_share_classes(plan)):
                    from splitbrain.experiments.run import shared_state  # lazy: few runs need it

                    analysis.result, repetition, analysis.added = shared_state.with_repetition(plan, result)
                analysis.judge(recorder, self.watch)
                analysis.measure_harms(folder.path)
                finished = _close(folder, analysis, recorder, replaces=self.replaces)
            except BaseException as error:
                if not is_interrupt(error) or (folder.path / SUMMARY).exists():
                    raise
                if _is_empty(folder.path):
                    shutil.rmtree(folder.path, ignore_errors=True)
                    raise
                analysis.is_cut_short = True
                finished = _close(folder, analysis, recorder, replaces=self.replaces)
        if mistake is not None:
            raise mistake
        again = msgspec.structs.replace(self, simulated=None, watch=unwatched)
        return finished if repetition is None else shared_state.instead_of(finished, repetition, again.run)

    def _run_fabric(
        self, analysis: Analysis, folder: OpenRun, recorder: RunRecorder, *, may_fall_back: bool
    ) -> InvalidFile | None:
        """Give an analysis the fabric's result, or the reason why that has failed.

        Returns: the error in the user's code that has ended the run, which is to be raised once the run is stored.
        """
        watch = _LastProgress(self.watch)
        try:
            try:
                result = self._on_fabric(analysis.plan, folder, recorder.follow, watch)
            except FabricError:
                watch.repeat()  # the signal that interrupts the command may have ended the fabric first
                raise
            analysis.result = msgspec.structs.replace(result, wall_s=result.wall_s - recorder.took_s)
            watch.report_end()
        except KeyboardInterrupt:  # it came outside the fabric; what was recorded is still checked
            if _is_empty(folder.path):
                raise
            analysis.is_cut_short = True
        except Exception as error:
            if may_fall_back and isinstance(error, CannotStep):
                shutil.rmtree(folder.path, ignore_errors=True)
                raise
            try:
                analysis.failed = failure_of(error, analysis.plan)
            except InvalidFile as mistake:
                analysis.failed = "; ".join(map(problem_text, mistake.problems))
                return mistake
            if analysis.failed is None:
                raise
        return None

    def _on_fabric(
        self, plan: Plan, folder: OpenRun, follow: Follow, watch: Callable[[Progress], None]
    ) -> FabricResult:
        if has_programs(plan):
            from splitbrain.experiments.run.program_hashes import keep_hashes  # lazy: few runs have programs

            keep_hashes(folder.path, plan)
        if self.simulated is not None:
            return self.simulated(folder.path, follow)
        labels = None
        if self.metered:
            from splitbrain.experiments.results.meters.about import about  # lazy: few runs export metrics

            labels = about(plan, folder.origin)

        def on_entries(entries: list[Written]) -> None:
            if entries:
                folder.reached(entries[-1][0])
            follow(entries)

        def on_progress(progress: Progress) -> None:
            folder.reached(progress.now_ns)
            watch(progress)

        # A simulator that is watched must count operations, so its time is taken from its journal.
        of_simulator = unwatched if self.watch is unwatched else watch
        return runner.run_plan(
            plan,
            folder.path,
            watch=of_simulator if plan.fabric == SIMULATOR else on_progress,
            address=self.address,
            folders=self.folders,
            machines=self.machines,
            about=labels,
            follow=on_entries,
            while_running=self.while_running,
        )


def _hosts_share_classes(plan: Plan) -> bool:
    """Whether servers of a user's class may share a process on Ray."""
    is_dense = plan.fabric != SIMULATOR and (plan.cluster.density > 1 or plan.fits_density is True)
    return is_dense and has_users_servers(runner.setup_of(plan, name="dense"))


def failure_of(error: Exception, plan: Plan) -> str | None:
    """Why a run has failed, for its summary; None if the error that ended it is no failure of the run.

    Raises: InvalidFile if the error comes from the user's code.
    """
    if isinstance(error, ClientMistake) and any(part.system.settings.get("client") for part in plan.parts):
        raise InvalidFile([Problem(*error.args)]) from error
    if isinstance(error, OutsideWrite):
        raise InvalidFile([Problem(plan.experiment, 0, "", str(error))]) from error
    if isinstance(error, ActorMistake):
        raise InvalidFile([Problem(*error.args)]) from error
    if isinstance(error, FabricError):
        return str(error)
    if isinstance(error, MemoryError):
        return None
    state = _state_text(error, plan)
    _raise_mistake(error.__cause__ if isinstance(error, NodeFailed) else error, plan, state)
    if isinstance(error, OverflowError):  # such as a sum of amounts, or a message's time on a very slow link
        return f"a number in the run does not fit into 64 bits ({error}); make the file's largest values smaller"
    return str(error) + state if isinstance(error, NodeFailed) else None


def _state_text(error: Exception, plan: Plan) -> str:
    """Further clauses for an error, on the state in classes and modules that its run has changed."""
    if not isinstance(error, NodeFailed) or not error.shared:
        return ""
    from splitbrain.experiments.run.shared_state import clauses_on  # lazy: few runs need it

    return "".join(f"; {clause}" for clause in clauses_on(plan, error.shared))


def _raise_mistake(error: BaseException | None, plan: Plan, state: str) -> None:
    """Raises InvalidFile if an error comes from the user's code; its message ends with `state`."""
    if isinstance(error, Exception) and (mistake := user_code_error(error, plan.system.name)) is not None:
        raise InvalidFile(
            msgspec.structs.replace(one, message=one.message + state) for one in mistake.problems
        ) from error


@contextmanager
def _written(folder: OpenRun, plan: Plan) -> Iterator[None]:
    """Turn a full or missing disk, or a lack of memory, into a StoreError that names the run's folder.

    What was recorded can still be judged.
    """
    try:
        yield
    except OSError as error:
        raise StoreError(f"the record in {folder.path} can't be written: {error.strerror or error}") from error
    except Exception as error:
        if not is_out_of_memory(error):
            raise
        traceback.clear_frames(error.__traceback__)  # they hold the nodes, and reading the record needs memory
        gc.collect()
        remedy = "make the experiment smaller, or give it more memory"
        if _has_record(folder.path, plan):
            remedy = f"once there is more, `splitbrain check {folder.origin.run}` checks what it recorded"
        raise StoreError(f"memory is too short to finish the run in {folder.path}; {remedy}") from error


def _is_empty(folder: Path) -> bool:
    """Whether the nodes of a run have written nothing yet, neither a journal nor a log."""
    if (folder / HISTORY).exists():  # the tables have replaced the journals
        return False
    return not any(path.is_file() and path.stat().st_size for path in folder.glob("*/**/*"))


def _has_record(folder: Path, plan: Plan) -> bool:
    """Whether a run is known to have recorded more than the start of its nodes."""
    try:
        return any(entry.time_ns > 0 for entry in Entries(folder, plan)())
    except Exception:  # any read error, including a lack of memory
        return False


def _close(folder: OpenRun, analysis: Analysis, recorder: RunRecorder, *, replaces: Path | None) -> Finished:
    """Store the summary of an analysis. A signal waits until that is done, or the run would be left cut off."""
    with Interrupts():
        recorder.close()  # after an interrupt a second process may still write
        plan, summary = analysis.plan, analysis.summary(folder)
        if has_real_servers(plan):
            from splitbrain.experiments.run.kept_files import keep_or_remove_files  # lazy: few plans have real servers

            summary = keep_or_remove_files(folder.path, summary)
        if has_user_code(plan):
            from splitbrain.experiments.results.store.inputs import note_edits  # lazy: only for the user's code

            note_edits(folder.path.parent, folder.origin.group)
        _finish(folder, summary, replaces)
    return Finished(path=folder.path, plan=plan, summary=summary, recording=analysis.recording)


def _finish(folder: OpenRun, summary: Summary, replaces: Path | None) -> None:
    """Write the summary, and remove what is no longer needed.

    The replaced run is hidden just before that: a group that had both, as after a kill, would count the seed twice.
    """
    hidden = None
    if replaces is not None and summary.state == "complete":
        with suppress(FileNotFoundError):
            hidden = replaces.rename(replaces.with_name(f".{replaces.name}"))
    folder.finish(summary)
    drop_journals(folder.path)
    if hidden is not None:
        shutil.rmtree(hidden, ignore_errors=True)
