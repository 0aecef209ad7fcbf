"""A run on the simulator whose steps are chosen as it goes. A file with the same steps gives the same run."""

from collections.abc import Iterable
from functools import partial
from heapq import heapify
from types import TracebackType

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.due import ORDER
from splitbrain.cluster.fabric import SharedState, unwatched
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import STEP_NS, Order, Sent, overdue_timer
from splitbrain.cluster.sim.search_loop import SearchLoop
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.actors import with_plan
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.define.plan.unlisted_checks import with_listed_checks_only
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.own.errors import check_errors
from splitbrain.experiments.measure.recording.recorder import Recorder
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.in_memory import MOST_BULKS, InMemoryRun
from splitbrain.experiments.run.trial import CRASHED

LONGEST_NS = 30 * 24 * 3600 * SECOND
"""The duration of a run whose steps are not known yet."""
LATEST_NS = LONGEST_NS // 2
"""No step should come later: its file must have time for a final phase."""


class Ended(Exception):
    """An invariant is broken, or the run's director has ended it."""


class Unwatching(Director):
    """The director of a run that needs none."""

    watches = ()


class Subject:
    """A system with its clients and checks: all that its runs have in common, prepared once."""

    def __init__(self, plan: Plan) -> None:
        """Take a plan with an empty order. All its checks must hold in any order.

        Only the listed ones count: a broken invariant ends a run, perhaps before the violation that is looked for.
        """
        plan = with_listed_checks_only(plan)
        self.plan = replace(with_clock(plan, "virtual"), duration_ns=LONGEST_NS)
        self.setup = runner.setup_of(self.plan, name="order")
        self.topology = self.setup.topology
        self.needs_controller = kind_of(plan).has_handshake or plan.final is not None
        self.empty = with_plan(Recorder().told(self.topology, LONGEST_NS, 0), self.plan)
        built_in = (name for name in plan.check if name in CHECKERS and name not in self.empty.own.checks)
        self.clearing = {name: clears for name in built_in if (clears := CHECKERS[name].clears) is not None}


class OrderRun:
    """One run. Take its steps inside a `with` block, which a failure ends early; then read `violated`."""

    def __init__(self, subject: Subject, seed: int) -> None:
        self.subject, self.seed, self.any_timer = subject, seed, subject.setup.any_timer
        self.steps: list[OrderStep] = []  # all that were taken, with the timers that had to fire first
        self.violated: set[str] = set()  # checkers, and CRASHED
        self.judged: set[str] = set()  # the checkers that found it valid or invalid, and those that have cleared it
        self._cleared: list[str] = []
        self.mistakes: dict[str, str] = {}  # the user's own checks that are wrong themselves -> the error
        self.error: BaseException | None = None  # behind CRASHED
        self.recording = subject.empty  # until it is judged
        self.shared: tuple[SharedState, ...] = ()  # as in `Trial`
        director = runner.controller_of(replace(subject.plan, seed=seed)) if subject.needs_controller else Unwatching()
        setup = replace(subject.setup, seed=seed)
        self._run = InMemoryRun(
            subject.plan,
            setup=setup,
            director=director,
            with_digest=False,
            most_bulks=MOST_BULKS,
            make_loop=partial(SearchLoop, watched=False),
        )
        assert isinstance(self._run.loop, SearchLoop)
        self.loop = self._run.loop
        assert self.loop.order is not None
        self.order: Order = self.loop.order

    @property
    def decided(self) -> set[str]:
        """The checkers that find it valid or invalid. This runs those that have only cleared it."""
        verdicts = verdicts_of(self._cleared, self.recording)
        return self.judged - {name for name, verdict in verdicts.items() if verdict.valid == "unknown"}

    def __enter__(self) -> OrderRun:
        return self

    def start(self) -> None:
        """Start all nodes. This is the first call in the block."""
        self._run.simulator.start()
        heap = self.loop.heap
        heap[:] = (entry for entry in heap if entry[2] != ORDER)
        heapify(heap)
        self._settle()

    def follow(self, steps: Iterable[OrderStep]) -> None:
        """Take those of the steps that are possible."""
        for step in steps:
            self.take(step)

    def take(self, step: OrderStep) -> None:
        """Take a step, after the timers that must precede it; skip it if it is not possible."""
        order, loop = self.order, self.loop
        while order.is_possible(step):
            loop.now_ns += STEP_NS
            taken = order.timer_before(step) or step
            self.steps.append(taken)
            order.take(taken)
            self._settle()
            if taken is step:
                return

    def deliver(self, sent: Sent) -> None:
        """A faster `take` for the delivery of a message to a running node."""
        loop, step = self.loop, sent.delivery
        node = loop.nodes[step.node]
        if not self.any_timer and overdue_timer(node, sent.sent_ns) is not None:
            self.take(step)
            return
        loop.now_ns += STEP_NS
        loop.delivered += 1
        sent.is_pending = False
        self.steps.append(step)
        node.take_message(step.sender, sent.message)
        node.carry_out()
        if loop.heap or loop.is_broken:
            self._settle()

    def fire(self, number: NodeId, name: str) -> None:
        """A faster `take` for a timer that is set, and that no other must precede."""
        loop, step = self.loop, OrderStep("timer", number, name=name)
        node = loop.nodes[number]
        if loop.heap:  # the director may be due first
            self.take(step)
            return
        loop.now_ns = max(loop.now_ns + STEP_NS, node.timer_deadlines[name])
        self.steps.append(step)
        node.cancel_timer(name)
        node.take_timer(name)
        node.carry_out()
        if loop.heap or loop.is_broken:
            self._settle()

    def _settle(self) -> None:
        """Handle all that is due now. Raises Ended."""
        loop, heap, now_ns = self.loop, self.loop.heap, self.loop.now_ns
        while heap and heap[0][0] <= now_ns:
            if loop.step(unwatched):
                raise Ended
        loop.now_ns = now_ns
        if loop.is_broken or now_ns > LATEST_NS:
            raise Ended

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> bool:
        """Run the final phase, if there is one, and judge the run."""
        run = self._run
        try:
            with run.advancing():
                if error is not None and not isinstance(error, Ended):
                    raise error
                if self.subject.plan.final is None:
                    self.loop.record_states()
                else:  # as in a file
                    self.order.schedule()
                    run.simulator.run_until(None)
        finally:
            run.simulator.release()
        self.shared = run.simulator.shared_state()
        if not run.is_cut_off:
            self._judge()
        if run.failure is not None:
            self.violated.add(CRASHED)
            self.error = run.failure
        return True

    def _judge(self) -> None:
        subject = self.subject
        self._run.journal.flush()
        told = self._run.recorder.told(subject.topology, self.loop.now_ns, 0)
        own = ("duration_ns", "end_ns", "history", "events", "reach", "reaches", "final", "traffic")
        self.recording = replace(subject.empty, **{name: getattr(told, name) for name in own})
        self._cleared = [name for name, clears in subject.clearing.items() if clears(self.recording)]
        self.judged.update(self._cleared)
        verdicts = verdicts_of((name for name in subject.plan.check if name not in self._cleared), self.recording)
        self.mistakes = check_errors(verdicts)
        for name, verdict in verdicts.items():
            if verdict.valid is False:
                self.violated.add(name)
            if verdict.valid != "unknown":
                self.judged.add(name)
