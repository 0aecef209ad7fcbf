"""A simulated run in memory that a caller steps through and adds faults to. `splitbrain.Simulation` is its interface.

Each added fault becomes an ordinary step of the plan, so that running the plan repeats the run. A plan's step comes
ahead of all that nodes do at its time. So a fault is injected at a nanosecond in which nothing has happened yet.
"""

import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import NodeId
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.manual import ManualController
from splitbrain.chaos.schedule import NEVER_NS, Step
from splitbrain.cluster.engine.due import CALL, TCP, Due
from splitbrain.cluster.fabric import FabricError, FabricResult, NodeFailed
from splitbrain.cluster.journal import (
    NOBODY,
    WITH_MESSAGES,
    Entry,
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    Follow,
    Journal,
    NodeStarted,
    RunStopped,
)
from splitbrain.cluster.processes.logs import append
from splitbrain.cluster.processes.virtual.one_core import RunAffinity
from splitbrain.cluster.sim.control import control_of
from splitbrain.cluster.sim.copies import detached
from splitbrain.cluster.sim.fabric import code_that_failed, open_journals, result_of
from splitbrain.cluster.sim.observer import MessageObserver
from splitbrain.cluster.sim.pending import Counts, Emitted, Pending, StepResult, described, outcome_of, pending_of
from splitbrain.cluster.sim.simulation import Phase
from splitbrain.experiments.define.plan import Plan, timeline
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.execute import failure_of
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.manual_steps import hottest_words, with_hottest_named
from splitbrain.experiments.run.pinned_code import PinnedCode
from splitbrain.experiments.text.bad_request import BadRequest

OF_FAULTS = (FaultInjected, FaultHealed, FaultSkipped, RunStopped)


class SteppedRun:
    """The run of a plan. All methods that advance it must be called inside `advancing`."""

    def __init__(self, plan: Plan, code: PinnedCode) -> None:
        require(plan, "step", "simulate", "use `splitbrain.run`")
        self.plan = plan = with_clock(plan, "virtual")
        self.code = code
        controller = runner.controller_of(plan, ManualController)
        assert isinstance(controller, ManualController)
        self.controller = controller
        setup = runner.setup_of(plan, name="simulation")
        if setup.system_kind.has_containers:  # the caller may cut the power, so syncs are tracked from the start
            setup = msgspec.structs.replace(setup, faults=(*setup.faults, "power_loss"))
        self._journal = Journal(None, host="sim", origin_ns=0)  # all events: the plan's level applies when stored
        self._messages = Journal(None, host="sim", origin_ns=0) if setup.record in WITH_MESSAGES else None
        observers = [] if self._messages is None else [MessageObserver(self._messages)]
        for observer in observers:
            observer.defer_all()  # the caller may hold any message
        self._run = InMemoryRun(plan, observers, setup=setup, director=controller, journal=self._journal)
        self.loop, self.simulator = self._run.loop, self._run.simulator
        self.error: BaseException | None = None  # the error that ended the run in the middle of a step
        self._control = control_of(self.loop)
        self._early_calls: list[Due] = []  # scheduled while the controller waited for the steady state
        self._indexes: dict[int, int] = {}  # added injection -> the index of its step in the plan
        self._roles: dict[NodeId, str] = {}
        self._roles_read = 0  # entries of the journal
        self._wall_s = 0.0
        self._logs: dict[Path, bytearray] = defaultdict(bytearray)  # by their paths in the run's folder
        self._affinity: AbstractContextManager[None] = nullcontext()
        if self.loop.virtual_cluster is not None:
            if sys.platform == "linux":  # elsewhere the boot gives the error
                self._affinity = RunAffinity()
            self.loop.virtual_cluster.keeps_folders = True
            logs = self._logs  # without `self`, whose collection ends the processes
            self.loop.programs.logs = Path("logs")
            self.loop.programs.append_log = lambda path, data: logs[path].extend(data)

    @contextmanager
    def advancing(self) -> Iterator[None]:
        """A context in which an error ends the run, and is raised as `splitbrain.run` raises it."""
        began_s = time.monotonic()
        try:
            with self._affinity, self._run.advancing():
                yield
            if self._run.failure is not None:
                raise self._run.failure
        except Exception as error:
            self.error = error
            if (failed := code_that_failed(error, self.loop)) is not None:
                self.error = NodeFailed(failed)
                self.error.__cause__, self.error.shared = error, self.simulator.shared_state()
            if (failure := failure_of(self.error, self.plan)) is None:
                raise
            raise FabricError(failure) from error
        except BaseException as interrupt:
            self.error = interrupt
            raise
        finally:
            if self._run.has_ended:
                self.loop.programs.end()
            self._wall_s += time.monotonic() - began_s

    def start(self) -> None:
        def note_calls() -> None:
            self._early_calls = self.loop.director_calls()

        self.controller.on_begin = note_calls
        self.simulator.start(self._control)

    # steps

    def step(self, before_ns: int = NEVER_NS) -> StepResult | None:
        """Handle entries up to the first that is not stale; None if there is none before this time, or the end."""
        while self._has_entry(before_ns):
            if (result := self._handle_entry()) is not None:
                return result
        return None

    def advance(self, before_ns: int) -> bool:
        """As `step`, but also stop where TCP may have put a message in flight. Returns False if neither comes."""
        while self._has_entry(before_ns):
            due = self.simulator.next_entry()
            if self._handle_entry() is not None or (due is not None and due[2] == TCP):
                return True
        return False

    def _has_entry(self, before_ns: int) -> bool:
        return self.simulator.phase != Phase.ENDED and self.simulator.next_ns() < before_ns

    def _handle_entry(self) -> StepResult | None:
        simulator, loop, time_ns = self.simulator, self.loop, self.simulator.next_ns()
        due = simulator.next_entry()
        is_director = due is None or due[2] == CALL
        entry = self._next_fault(time_ns) if due is None or is_director else described(loop, due)
        counts, first = Counts(loop.delivered, loop.dropped), len(self.entries())
        simulator.step()
        entries = self.entries()[first:]
        if entry is None and is_director and any(isinstance(item, OF_FAULTS) for _, _, item in entries):
            entry = Pending(kind="fault", time_ns=time_ns)
        if entry is not None and entry.time_ns == time_ns:  # else a timer that was set again
            outcome = "done" if due is None else outcome_of(loop, due, counts)
            return StepResult(**msgspec.structs.asdict(entry), outcome=outcome, events=self._emitted(entries))
        return None

    def pending(self) -> list[Pending]:
        """All that is due, in order. At one moment, a fault that was planned for it comes first."""
        if self.simulator.phase == Phase.ENDED:
            return []
        loop = self.loop
        # A fault that an event has made due comes after the entries that were due by then.
        call = min((due[:2] for due in loop.director_calls() if due[1]), default=(0, 0))
        ahead = sum(due[:2] < call and _is_now(described(loop, due), due) for due in loop.heap)
        entries, faults = pending_of(loop), self._faults()
        merged = [*entries[:ahead], *faults, *entries[ahead:]]
        return sorted(merged, key=lambda entry: NEVER_NS if entry.time_ns is None else entry.time_ns)

    def _faults(self) -> Iterator[Pending]:
        now_ns = self.loop.now_ns
        is_ending = self.simulator.phase < Phase.DRAIN and not self.simulator.takes_faults()  # also by `stop_when`
        for time_ns, action, step in self.controller.upcoming():
            if is_ending and action != "heal":
                continue
            due_ns = now_ns if is_ending else None if time_ns is None else max(time_ns, now_ns)
            detail = timeline.describe(step, self.plan)
            yield Pending(kind="fault", time_ns=due_ns, name=step.name, action=action, detail=detail)

    def _next_fault(self, time_ns: int) -> Pending | None:
        """The first fault that the next step acts on, which is a call of the controller or the end of a phase."""
        if self.simulator.next_entry() is None and self.simulator.phase != Phase.WORKLOAD:
            return None
        return next((fault for fault in self._faults() if fault.time_ns == time_ns), None)

    def entries(self) -> list[Entry]:
        """All events so far."""
        self._journal.flush()
        return self._journal.entries

    def _emitted(self, entries: list[Entry]) -> tuple[Emitted, ...]:
        name = self.loop.setup.topology.name
        return tuple(Emitted(None if node == NOBODY else name(node), detached(item)) for _, node, item in entries)

    def role_of(self, node_id: NodeId) -> str | None:
        """The role that a node has emitted last, since its start."""
        entries = self.entries()
        for _, node, item in entries[self._roles_read :]:
            if isinstance(item, RoleChanged):
                self._roles[node] = item.role
            elif isinstance(item, NodeStarted):
                self._roles.pop(node, None)
        self._roles_read = len(entries)
        return self._roles.get(node_id) if node_id in self.loop.nodes else None

    # faults

    def check_open(self) -> None:
        """Raises BadRequest unless a step of the plan could begin now."""
        if self.plan.order is not None:
            raise BadRequest("`order` lists every event of the run, so no fault can be added; put a step into `order`")
        if not self.simulator.takes_faults():
            raise BadRequest("the workload has ended, and no fault begins after that; inject it earlier")
        if self.plan.steady_state is not None and not self.controller.has_begun:
            condition = self.plan.steady_state.condition
            raise BadRequest(f"no fault begins before the steady state ({condition}), which has not been seen; run on")

    def check_watches(self, step: Step) -> None:
        """Raises BadRequest if a step waits for events that the controller has not followed."""
        if step.until is None:
            return
        waiting = msgspec.structs.replace(self.plan, chaos=(*self.plan.chaos, Step(wait_ns=0, until=step.until)))
        needed, watched = runner.controller_of(waiting).watches, self.controller.watches
        if watched is not None and set(needed or ()) != set(watched):
            remedy = "use run_until and heal, or put the step into the experiment"
            raise BadRequest(f"until: {step.until} needs events that this run's schedule does not follow; {remedy}")

    def reach_idle_moment(self) -> None:
        """Run on to the first nanosecond in which nothing has happened, and the controller has nothing to do."""
        simulator, loop = self.simulator, self.loop
        while simulator.takes_faults() and (
            not simulator.is_before_steps or any(due[0] == loop.now_ns for due in loop.director_calls())
        ):
            simulator.run_until(loop.now_ns + 1, last=Phase.WORKLOAD)

    def resolved(self, step: Step) -> Step:
        """The step as the plan gets it, at an idle moment. Raises NobodyToHit."""
        if hottest_words(step):
            view = ClusterView(self.loop.setup.topology)
            for time_ns, node, item in self.entries():
                view.observe(node, item, time_ns)
            step = with_hottest_named(step, self._control, view)
        late_ns = self.controller.late_ns
        until_ns = None if step.until_ns is None else step.until_ns - late_ns
        return msgspec.structs.replace(step, at_ns=self.loop.now_ns - late_ns, until_ns=until_ns)

    def inject(self, step: Step) -> FaultInjected | FaultSkipped:
        """Add a resolved step to the plan, and carry it out. Returns the event that the controller has recorded."""
        self.plan = msgspec.structs.replace(self.plan, chaos=(*self.plan.chaos, step))
        self.controller.add(step, self.loop.now_ns)
        first = len(self.entries())
        self._call_controller()
        event = next(item for _, _, item in self.entries()[first:] if isinstance(item, FaultInjected | FaultSkipped))
        if isinstance(event, FaultInjected):
            self._indexes[event.number] = len(self.plan.chaos) - 1
        return event

    def added(self) -> list[int]:
        """The added injections that are in force, the last first."""
        return [injection for injection in reversed(self._indexes) if self.controller.is_in_force(injection)]

    def heal(self, injection: int) -> None:
        """Heal an added fault that is in force, at an idle moment, and make that the end of its step."""
        steps, index = list(self.plan.chaos), self._indexes[injection]
        until_ns = self.loop.now_ns - self.controller.late_ns
        steps[index] = msgspec.structs.replace(steps[index], for_ns=None, until=None, until_ns=until_ns)
        self.plan = msgspec.structs.replace(self.plan, chaos=tuple(steps))
        self.controller.end(injection, self.loop.now_ns)
        self._call_controller()

    def _call_controller(self) -> None:
        self.loop.bring_calls_forward(self._early_calls)
        while self.controller.due_ns() <= self.loop.now_ns:  # the warm-up may have to end first
            self.simulator.step()

    # the end

    def write(self, folder: Path, follow: Follow) -> FabricResult:
        """Journal the run in its folder, as the simulator's fabric does, and raise the error that has ended it."""
        began_s = time.monotonic()
        if self.error is not None:
            self._run.heal_after_error()
            if self.loop.recorder is not None:
                self.loop.recorder.write_deferred()
        digest = self.loop.hexdigest() if self.error is None else ""
        with open_journals(folder, self.loop.setup, follow) as files:
            for journal, file in zip((self._journal, self._messages), files, strict=True):
                if journal is not None and file is not None:
                    journal.flush()
                    for entry in journal.entries:
                        file.write(*entry)
                    journal.entries.clear()
        for path, data in self._logs.items():
            append(folder / path, bytes(data))
        if self.loop.virtual_cluster is not None:
            self.loop.virtual_cluster.write_folders(folder)
        if self.error is not None:
            raise self.error
        result = result_of(self.loop, digest, wall_s=self._wall_s + time.monotonic() - began_s)
        return msgspec.structs.replace(result, shared=self.simulator.shared_state())


def _is_now(entry: Pending | None, due: Due) -> bool:
    return entry is not None and entry.time_ns == due[0]
