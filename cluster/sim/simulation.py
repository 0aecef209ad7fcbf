"""One simulated run from the start of its nodes to its end. Its caller runs it whole, up to a time, or step by step.

A run has three phases: the warm-up, the workload, and the drain, in which all faults are healed and open operations may
still end. A phase ends only when the run goes beyond its last moment, so how the caller splits the run makes no
difference. An order that takes over a timed run (`handover.py`) extends that phase until its own end.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from enum import IntEnum

from splitbrain.cluster.control import Control
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.drive import NEVER
from splitbrain.cluster.engine.due import Due
from splitbrain.cluster.fabric import SharedState, unwatched
from splitbrain.cluster.fabric_table import MESSAGE_FAULTS
from splitbrain.cluster.sim.control import control_of
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.cluster.sim.loop import SimLoop, Watch
from splitbrain.cluster.sim.saturation import CpuSampler, needs_sampler
from splitbrain.cluster.user_state import RunState, has_users_servers, roots_of


class Phase(IntEnum):
    """The phases of a run, in order."""

    WARM_UP, WORKLOAD, DRAIN, ENDED = range(4)


class Simulator:
    """Takes a loop and its director through the phases of a run. Errors of a node's code reach the caller."""

    def __init__(self, loop: SimLoop, director: Director, *, watch: Watch = unwatched) -> None:
        self.loop = loop
        self._director = director
        self._watch = watch
        setup = loop.setup
        roots = roots_of(setup)
        self.user_state = RunState(roots)  # a caller that takes turns with other runs steps inside it
        self.may_hang = bool(roots) or setup.system_kind.is_slow  # in code that is not ours
        has_warm_up = 0 < setup.warm_up_ns < setup.duration_ns
        self.phase = Phase.WARM_UP if has_warm_up else Phase.WORKLOAD
        self._phase_end_ns = setup.warm_up_ns if has_warm_up else setup.duration_ns
        self._is_stopped = False  # the director has ended the workload early
        self._is_released = False
        self._is_past_restart_wait = False  # it has waited, or won't since the run has failed or is interrupted
        self.is_before_steps = False  # nothing has happened yet at `loop.now_ns`
        self.steps = 0  # calls of `step`
        self.order = loop.order  # also after its end
        self._handover = setup.handover  # None once it is done
        is_timed = loop.order is None and setup.handover is None
        self._sampler = CpuSampler(loop) if is_timed and needs_sampler(setup) else None

    def start(self, control: Control | None = None) -> None:
        """Start the director and all nodes. The director's faults act on `control`, by default on the loop."""
        loop = self.loop
        self.user_state.begin()
        loop.sample_state = self.user_state.sample
        if loop.setup.private_state:
            loop.private = self.user_state.make_private(loop.setup.private_state)
        if loop.recorder is not None and any(fault in MESSAGE_FAULTS for fault in loop.setup.faults):
            loop.recorder.defer_all()
        cluster = loop.virtual_cluster
        nodes = range(len(loop.setup.topology.regions)) if cluster is None else cluster.boot(self._watch)
        self._control = control or control_of(loop)
        self._director.begin(self._control, loop.record)
        loop.schedule_director()
        for node in nodes:
            loop.start(node)
        if cluster is not None and cluster.has_failed:
            loop.notes, self._is_past_restart_wait = cluster.notes, True
            self.end_workload()
            self._stop()
        if loop.order is not None:
            loop.order.schedule()
        self._hand_over_if_due()

    def run(self) -> bool:
        """Do a whole run: start, all phases, release. Returns whether it was interrupted.

        An interrupt ends it between two steps. The faults are healed then too, and after an error.
        """
        try:
            with self.guarded():
                return self._run()
        finally:
            self.loop.programs.end()

    @contextmanager
    def guarded(self) -> Iterator[None]:
        """A context for taking steps: the user's code has this run's state and a watchdog, and can't exit."""
        try:
            with watched(self.may_hang), self.user_state:
                yield
        except SystemExit as exiting:
            from splitbrain.cluster.guard.exits import error_of  # lazy: only a failure needs it

            raise error_of(exiting) from None

    def _run(self) -> bool:
        self.start()
        interrupted = False
        with self.loop.interrupts:
            try:
                self.run_until(None, last=Phase.DRAIN)
                self._await_restarts()  # here, where an interrupt can end the wait
                self.loop.interrupts.look()
            except KeyboardInterrupt:
                interrupted = self._is_past_restart_wait = True
            finally:
                self.end_workload()
        self._end_phase()
        self.release()
        return interrupted

    def run_until(self, end_ns: int | None, *, last: Phase = Phase.ENDED) -> None:
        """Handle everything that is due before `end_ns`; None: up to the end.

        Args:
            last: stop at the last moment of this phase, without ending it.
        """
        loop = self.loop
        while self._handover and self.phase != Phase.ENDED and (end_ns is None or self.next_ns() < end_ns):
            if self.phase >= last and self.next_entry() is None:
                break
            self.step()  # one by one, to count them
        while self.phase != Phase.ENDED and (end_ns is None or loop.now_ns < end_ns):
            if loop.now_ns < self._phase_end_ns:
                until_ns = self._phase_end_ns if end_ns is None else min(end_ns, self._phase_end_ns)
                self.is_before_steps = False
                sample_ns = self._sampler.due_ns if self._sampler else until_ns
                loop.run_until(until_ns := min(until_ns, sample_ns), self._watch)
                if loop.now_ns < until_ns:
                    self._stop()
                else:
                    self.is_before_steps = True
                    if self._sampler and until_ns == sample_ns:
                        self._sampler.sample()
            elif self.phase < last:
                self._end_phase()
            else:
                return

    def next_entry(self) -> Due | None:
        """The entry that `step` handles next; None if that ends a phase."""
        heap = self.loop.heap
        return heap[0] if heap and heap[0][0] < self._phase_end_ns else None

    def next_ns(self) -> int:
        """The time of the next step."""
        entry = self.next_entry()
        return self._phase_end_ns if entry is None else entry[0]

    def step(self) -> None:
        """Handle the next entry or, if this phase has no more, end the phase. The run must not have ended."""
        self.is_before_steps = False
        while self._sampler and self._sampler.due_ns <= self.next_ns():
            self.loop.now_ns = self._sampler.due_ns
            self._sampler.sample()
        if self.next_entry() is None:
            self.loop.now_ns = self._phase_end_ns
            self._end_phase()
        elif self.loop.step(self._watch):
            self._stop()
        self.steps += 1
        self._hand_over_if_due()

    def _hand_over_if_due(self) -> None:
        if self._handover is not None and self.steps == self._handover.after_steps and self.phase != Phase.ENDED:
            from splitbrain.cluster.sim.handover import hand_over  # lazy: few runs are handed over

            self._handover, self._phase_end_ns = None, NEVER
            hand_over(self.loop, self._control)
            self.order = self.loop.order

    def shared_state(self) -> tuple[SharedState, ...]:
        """The state in the user's classes and modules that the run has changed, or has made private."""
        shared = self.user_state.shared(self.loop.setup.private_state)
        return shared if shared and has_users_servers(self.loop.setup) else ()

    def takes_faults(self) -> bool:
        """Whether the workload has time left, so that the director may still inject a fault."""
        return self.phase < Phase.DRAIN and not self._is_stopped and self.loop.now_ns < self.loop.setup.duration_ns

    def end_workload(self) -> None:
        """Let the director heal all faults, and begin the drain now, unless it has begun."""
        if self.phase >= Phase.DRAIN:
            return
        loop = self.loop
        handover = None if loop.order is None else loop.setup.handover
        drain_ns = (handover or loop.setup).drain_ns + self._director.extra_drain_ns
        self.phase, self._phase_end_ns = Phase.DRAIN, loop.now_ns + drain_ns
        if loop.order is not None and drain_ns:
            loop.notes = tuple(loop.order.notes())
            loop.order.end()
        if drain_ns or handover is None:  # else a heal would restart servers after the last step
            self._director.finish(loop.now_ns)

    def release(self) -> None:
        """Release the actors, whose state is of no use after that: a service closes its flows."""
        if not self._is_released:
            with self.user_state:
                self.end_nodes()

    def end_nodes(self) -> None:
        """`release` for the garbage collector, which may call it in the middle of another run."""
        self.loop.programs.end()
        was_released, self._is_released = self._is_released, True
        if was_released:
            return
        for node in self.loop.nodes.values():
            if hasattr(node, "actor"):  # else its constructor has failed
                node.end()

    def _await_restarts(self) -> None:
        """After the drain, let real servers go on until those that are still restarting are ready or late."""
        loop, director = self.loop, self._director
        if loop.virtual_cluster is None or self._is_past_restart_wait:
            return
        self._is_past_restart_wait = True
        director.end_schedule()
        members = (server for server in loop.setup.topology.servers if not self._control.is_left_out(server))
        with loop.unrecorded():
            for until_ns in loop.virtual_cluster.await_restarts(members, calm_since_ns=director.calm_since_ns):
                loop.run_until(until_ns, self._watch)

    def _stop(self) -> None:
        self._is_stopped, self._phase_end_ns = True, self.loop.now_ns

    def _end_phase(self) -> None:
        """Record the load of the CPUs, which metrics need for each phase separately, and begin the next phase."""
        loop = self.loop
        self.is_before_steps = False
        (self._sampler or loop).record_loads(idle=self.phase == Phase.WARM_UP)
        if self.phase == Phase.WARM_UP:
            self.phase = Phase.WORKLOAD
            self._phase_end_ns = loop.now_ns if self._is_stopped else loop.setup.duration_ns
        elif self.phase == Phase.WORKLOAD:
            self.end_workload()
        else:
            self.phase = Phase.ENDED
            if loop.order is not None:
                loop.notes = tuple(loop.order.notes())
            elif self._handover is not None:
                loop.notes = ("the run ended before step `order_after`, so the order did not begin",)
            if loop.virtual_cluster is not None:
                self._await_restarts()
                loop.virtual_cluster.record_unready()
            loop.record(loop.traffic())
            loop.record_states()
            if loop.recorder is not None:
                loop.recorder.write_deferred()
