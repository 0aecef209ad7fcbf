"""A plan's run on the simulator, in this process and without files. Trials, searches, stories and the debugger use it.

Whether it runs whole or step by step, it ends early in the same ways:

an exception in the run's code       becomes its `failure`; the run so far can still be checked
a `Livelock`, which any loop raises  becomes its `failure` too
more steps than `most_bulks`         sets `is_cut_off`, unless a livelock is suspected; such a run must not be checked
FabricError, MemoryError, Ctrl-C     say nothing about the system: its programs are ended, and the caller gets the error
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress

from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import FabricError, Setup
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.checked_loop import PlainLoop
from splitbrain.cluster.sim.fabric import failure_text, loop_of
from splitbrain.cluster.sim.loop import CutOff, SimLoop
from splitbrain.cluster.sim.observer import Observer
from splitbrain.cluster.sim.simulation import Phase, Simulator
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import with_plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.recorder import Recorder
from splitbrain.experiments.run import runner

MOST_BULKS = 800
"""Batches of `digest.BULK` steps after which a search cuts a run off, since a mutant may cause endless work."""


class InMemoryRun:
    """Call `run`, or take the steps of `simulator` inside `advancing`. Then read the outcome."""

    def __init__(
        self,
        plan: Plan,
        observers: Sequence[Observer] = (),
        *,
        with_digest: bool = True,
        most_bulks: int | None = None,
        setup: Setup | None = None,
        director: Director | None = None,
        journal: Journal | None = None,
        make_loop: Callable[[Setup, Journal, Director], PlainLoop] | None = None,
    ) -> None:
        """Prepare the run; no node starts yet.

        Args:
            observers: called in this order. Without any, the run takes the fastest loop that its plan allows.
            most_bulks: batches of steps after which the run is cut off; None: it may be as long as its plan.
            setup: replaces the plan's, for a caller that has prepared or changed it.
            director: replaces the plan's controller.
            journal: gets the events in place of `recorder`, for a caller that reads them during the run.
            make_loop: makes a loop that changes the run, which no observer may do.
        """
        self.plan = plan
        self.failure: Exception | None = None
        self.is_cut_off = False
        self.why_cut_off = ""
        self._is_aborted = False
        self.recorder = Recorder()
        setup = setup or runner.setup_of(plan, name="in-memory")
        director = director or runner.controller_of(plan)
        if journal is None:
            journal = Journal(None, host="sim", origin_ns=0, record=setup.record)
            journal.follow, journal.holds_entries = self.recorder.take, False
        self.journal = journal
        self.loop: SimLoop
        if make_loop is not None:
            self.loop = make_loop(setup, journal, director).observed_by(observers)
        elif observers:
            self.loop = PlainLoop(setup, journal, director, watched=False).observed_by(observers)
        else:
            self.loop = loop_of(setup, journal, director, watched=False)
        self.loop.most_bulks = most_bulks
        if not with_digest:
            self.loop.skip_digest()
        self.simulator = Simulator(self.loop, director)

    def run(self) -> None:
        """Do the whole run. Raises FabricError, MemoryError, and KeyboardInterrupt between two steps."""
        with self.advancing():
            if self.simulator.run():
                raise KeyboardInterrupt

    @contextmanager
    def advancing(self) -> Iterator[None]:
        """A context for taking steps, in which an error ends the run as the module's table says."""
        try:
            with self.simulator.guarded():
                yield
        except BaseException as error:
            self._is_aborted = True
            if isinstance(error, CutOff):
                self.is_cut_off, self.why_cut_off = True, str(error)
            elif isinstance(error, Exception) and not isinstance(error, FabricError | MemoryError):
                self.failure = error
            else:
                self.loop.programs.end()
                raise

    def heal_after_error(self) -> None:
        """Heal the faults of a run that failed while it was stepped. `run` does so itself, and the digest covers it."""
        with suppress(Exception):  # the first error is the one to report
            self.simulator.end_workload()

    @property
    def has_ended(self) -> bool:
        return self._is_aborted or self.simulator.phase == Phase.ENDED

    def failure_text(self) -> str:
        """The failure with its node, time and handler; empty if there is none."""
        return "" if self.failure is None else failure_text(self.failure, self.loop)

    def recording(self) -> Recording:
        """The recording of a run that has ended, and was given no `journal`."""
        self.journal.flush()
        self.journal.follow = None  # the loop is in reference cycles, and the recording is freed sooner without it
        plan = self.plan
        return with_plan(self.recorder.told(self.loop.setup.topology, plan.duration_ns, plan.warm_up_ns), plan)
