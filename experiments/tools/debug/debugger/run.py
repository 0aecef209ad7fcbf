"""A simulated run whose steps are captured. It has the digest of the same run without a debugger."""

from collections.abc import Callable, Container
from typing import TypeAlias

from splitbrain.cluster.journal import Entry, Journal
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import with_plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.recorder import Recorder
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.tools.debug.debugger.capture import Position, WindowCapture
from splitbrain.experiments.tools.debug.debugger.faults import HANDOVER, order_sentence
from splitbrain.experiments.tools.debug.debugger.server_capture import ServerCapture

PROGRESS_EVERY = 2_000  # steps of the simulator

Progress: TypeAlias = Callable[[str], None]


class CapturedRun:
    """The run of a plan. An exception in a node's code ends it, and becomes its `failure`."""

    def __init__(self, plan: Plan, progress: Progress, *, first: int = 1, needed: int = 1) -> None:
        """Prepare the run; `first` and `needed` as in `WindowCapture`."""
        self.plan, self._progress = plan, progress
        setup = runner.setup_of(plan, name="debugger")
        self.topology = setup.topology
        capture_type = ServerCapture if setup.system_kind.has_containers else WindowCapture
        self.capture = capture_type(setup, self._position, first=first, needed=needed)
        self._journal = Journal(None, host="sim", origin_ns=0, record=plan.record)
        self._run = InMemoryRun(plan, [self.capture], setup=setup, journal=self._journal)
        self.loop, self.simulator = self._run.loop, self._run.simulator
        self.order = self.loop.order  # also after its end
        self.failure, self.failed_at = "", 0  # in words, and the step's number
        self._is_started = False
        self._noted_steps = 0  # of the order

    @property
    def has_ended(self) -> bool:
        return self._run.has_ended

    def run_until(self, is_done: Callable[[], bool] = lambda: False) -> None:
        """Take steps until a condition holds or the run ends. Raises FabricError if a program can't run."""
        if self.has_ended:
            return
        try:
            with self._run.advancing():
                self._take_steps(is_done)
            if self._run.failure is not None:
                self._note_failure()
        finally:
            self.capture.end_step()

    def _take_steps(self, is_done: Callable[[], bool]) -> None:
        simulator = self.simulator
        if not self._is_started:
            simulator.start()
            self._is_started = True
            self._note_order()
        while not (self._run.has_ended or is_done()):
            simulator.step()
            self._note_order()
            if not simulator.steps % PROGRESS_EVERY:
                self._progress(f"Recording: {self.capture.count:,} steps, {self.loop.now_ns / 1e9:.1f} s of the run")

    def _note_failure(self) -> None:
        self.capture.end_step(has_raised=True)
        self.failure, self.failed_at = self._run.failure_text(), self.capture.count
        if self._is_started:
            self._run.heal_after_error()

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
        if self.order is None:
            return
        for index, sent in enumerate(self.order.sent):
            send = self.capture.send_of(sent.message, sent.delivery.sender, sent.delivery.node)
            send.is_dropped = not (sent.is_pending or send.deliveries or index in doubled)
