"""A simulated run whose steps are captured. It has the digest of the same run without a debugger."""

from collections.abc import Callable, Container
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.journal import Entry
from splitbrain.cluster.sim.checked_loop import PlainLoop
from splitbrain.cluster.sim.fabric import failure_text
from splitbrain.cluster.sim.simulation import Phase, Simulator
from splitbrain.experiments.counterexample.step_capture import ReportingJournal
from splitbrain.experiments.debugger.capture import Position, WindowCapture
from splitbrain.experiments.debugger.faults import HANDOVER, order_sentence
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.actors import with_plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.recorder import Recorder
from splitbrain.experiments.run import runner

PROGRESS_EVERY = 2_000  # steps of the simulator

Progress: TypeAlias = Callable[[str], None]


class _Loop(PlainLoop):
    def start(self, node_id: NodeId, *args: Any, **kwargs: Any) -> None:
        super().start(node_id, *args, **kwargs)
        assert self.recorder is not None
        self.recorder.ended(node_id, self.now_ns)


class CapturedRun:
    """The run of a plan. An exception in a node's code ends it, and becomes its `failure`."""

    def __init__(self, plan: Plan, progress: Progress, *, first: int = 1, needed: int = 1) -> None:
        """Prepare the run; `first` and `needed` as in `WindowCapture`."""
        self.plan, self._progress = plan, progress
        setup, controller = runner.setup_of(plan, name="debugger"), runner.controller_of(plan)
        self.topology = setup.topology
        self.capture = WindowCapture(setup, self._position, first=first, needed=needed)
        self._journal = ReportingJournal(self.capture, plan.record)
        loop = self.loop = _Loop(setup, self._journal, controller)
        loop.recorder, loop.programs.logs, loop.programs.append_log = self.capture, Path(), self.capture.add_stderr
        self.simulator = Simulator(loop, controller)
        self.order = loop.order  # also after its end
        self.failure, self.failed_at = "", 0  # in words, and the step's number
        self._is_started = False
        self._noted_steps = 0  # of the order

    @property
    def has_ended(self) -> bool:
        return bool(self.failure) or self.simulator.phase == Phase.ENDED

    def run_until(self, is_done: Callable[[], bool] = lambda: False) -> None:
        """Take steps until a condition holds or the run ends. Raises FabricError if a program can't run."""
        simulator = self.simulator
        try:
            if not self._is_started:
                simulator.start()
                self._is_started = True
                self._note_order()
            while not (self.has_ended or is_done()):
                simulator.step()
                self._note_order()
                if not simulator.steps % PROGRESS_EVERY:
                    self._progress(
                        f"Recording: {self.capture.count:,} steps, {self.loop.now_ns / 1e9:.1f} s of the run"
                    )
        except (FabricError, MemoryError):
            raise
        except Exception as error:
            self._fail(error)
        finally:
            self.capture.end_step()

    def _fail(self, error: Exception) -> None:
        self.capture.end_step(has_raised=True)
        self.failure = failure_text(error, self.loop)
        self.failed_at = self.capture.count
        was_started, self._is_started = self._is_started, True
        if was_started:
            with suppress(Exception):  # the first error is the one to show
                self.simulator.end_workload()  # as `Simulator.run` does, which the digest covers

    def close(self) -> None:
        """End the programs. The captured steps stay readable."""
        self.loop.programs.end()

    def recording(self) -> Recording:
        """The recording so far, with the servers' states as if the run ended now."""
        self._journal.flush()
        recorder, loop = Recorder(), self.loop
        recorder.take(self._journal.entries)
        if not self.has_ended:
            recorder.take([Entry(loop.now_ns, node, state) for node, state in loop.final_states()])
        return with_plan(recorder.told(self.topology, self.plan.duration_ns, self.plan.warm_up_ns), self.plan)

    def _position(self) -> Position:
        return Position(self.simulator.steps + self._is_started, None if self.order is None else len(self.order.taken))

    def _note_order(self) -> None:
        """Capture what an order has done without a handler."""
        order, capture, now_ns = self.loop.order, self.capture, self.loop.now_ns
        if order is None:
            return
        if self.order is None:
            self.order = order
            capture.faults.end_spans(capture.count)
            capture.add_fault(HANDOVER, now_ns)
        for step in order.taken[self._noted_steps :]:
            capture.add_fault(order_sentence(step, self.topology), now_ns)
        self._noted_steps = len(order.taken)

    def note_drops(self, doubled: Container[int] = ()) -> None:
        """Mark the messages that the order has dropped or lost, except those of which a play has a copy left."""
        for index, sent in enumerate(self.order.sent if self.order is not None else ()):
            send = self.capture.send_of(sent.message, sent.delivery.sender, sent.delivery.node)
            send.is_dropped = not (sent.is_pending or send.deliveries or index in doubled)
