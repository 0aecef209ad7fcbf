"""`simulate` and `Simulation`: a simulated run that its caller steps through, inspects and injects faults into."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any
from weakref import WeakSet

from splitbrain.chaos.fault import NotInjected
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import NEVER_NS
from splitbrain.cluster.fabric import FabricError, unwatched
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.journal import FaultInjected, FaultSkipped
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.cluster.sim.node_state import NodeState
from splitbrain.cluster.sim.pending import Pending, StepResult
from splitbrain.cluster.sim.simulation import Phase
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.folder import trusted
from splitbrain.experiments.results.store.user_code import kept_code
from splitbrain.experiments.run.execute import execute, new_group
from splitbrain.experiments.run.kept_code import folder_of, running_code_of
from splitbrain.experiments.run.manual_messages import message_keys
from splitbrain.experiments.run.manual_steps import check_function, planned_step, written_step
from splitbrain.experiments.run.pinned_code import PinnedCode
from splitbrain.experiments.run.request import Changes, only_plan, plans_of, plans_of_mapping
from splitbrain.experiments.run.stepped_run import SteppedRun
from splitbrain.experiments.run.unmet_condition import circumstances
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.injected import InjectedFault, SentRequest
from splitbrain.results import Run


def simulate(
    experiment: str | Path | Mapping[str, Any] | Run,
    *,
    seed: int | None = None,
    duration: str | None = None,
    variant: str | None = None,
    sets: Mapping[str, str] | None = None,
    store: str | Path = "runs",
    current_code: bool = False,
    scenario: str | None = None,
) -> Simulation:
    """Start one run of an experiment on the simulator, and stop at time 0, with all nodes started.

    The arguments are those of `run`. They must select exactly one run: `variant` chooses among variants, `seed` among
    repeats, `scenario` among scenarios, and `sets` among the points of a matrix. Nothing is stored before
    `Simulation.finish`.

    Raises: as `run`; BadRequest if the arguments select several runs.
    """
    assigned = tuple(f"{path}={value}" for path, value in (sets or {}).items())
    changes = Changes(fabric=SIMULATOR, seed=seed, sets=assigned, duration=duration, variant=variant, scenario=scenario)
    if isinstance(experiment, Run):
        experiment = experiment.stored.path
    is_mapping, code = isinstance(experiment, Mapping), PinnedCode()
    stored = None if isinstance(experiment, Mapping) else folder_of(experiment, Path(store))
    with code.loading(), running_code_of(stored, current=current_code):
        if isinstance(experiment, Mapping):
            wanted = plans_of_mapping(experiment, changes)
        else:
            wanted = plans_of(str(experiment), Path(store), changes)
        run = SteppedRun(only_plan(wanted.plans, changes), code)
        if stored is not None and not current_code and (kept := kept_code(stored)) is not None:
            code.use_copies(kept.modules)
        with run.advancing():
            run.start()
        code.pin(run.plan)
    folder = Path() if is_mapping else Path(str(experiment)).parent
    return Simulation(run, store=Path(store).absolute(), source=wanted.source, folder=folder.absolute())


class Simulation:
    """A run that you advance step by step, as returned by `simulate`. It is the same run that `run` would make.

    Each built-in fault is a method too: `sim.crash("leader")` is `sim.inject("crash", "leader")`.
    As a context manager it closes itself. Use it in one thread at a time.

    An exception in a node ends the run. It is raised as `run` raises it, and the nodes can still be inspected.

    Recognise a message by its `name`: your files are loaded as separate modules, so `isinstance` may not match.
    `leader` follows events, which wait for the disk, so `inspect(node).role` can show a new leader one sync earlier.

    `hold`, `drop` and `deliver` raise BadRequest for a message that is not in flight: it goes from a node to itself,
    its `number` is still None, or it is due now and another step has already run at this time. They don't affect the
    messages between a program and its clients. A held message is released when the workload ends, and `deliver` also
    crosses a partition that began after the send.
    """

    def __init__(self, run: SteppedRun, *, store: Path, source: bytes | None, folder: Path) -> None:
        self._run: SteppedRun | None = run
        self._store, self._source, self._folder = store, source, folder
        self._first_plan = run.plan
        topology = run.loop.setup.topology
        self._ids = {topology.name(node): node for node in range(len(topology.regions))}
        self._server_count = topology.server_count
        self._states: WeakSet[NodeState] = WeakSet()  # those that still read from the running nodes
        self._inspected: list[NodeState] | None = None  # while a condition that has failed is called once more
        self._requests: list[SentRequest] = []
        self._holds: dict[int | None, InjectedFault] = {}  # by the number of the message
        self._end_ns, self._end = 0, "closed"

    @property
    def now_ns(self) -> int:
        """The virtual time since the start of the run."""
        return self._end_ns if self._run is None else self._run.loop.now_ns

    @property
    def servers(self) -> tuple[str, ...]:
        """The names of the servers, such as n1 or db2."""
        return tuple(self._ids)[: self._server_count]

    @property
    def clients(self) -> tuple[str, ...]:
        """The names of the client nodes: c1, c2, ..."""
        return tuple(self._ids)[self._server_count :]

    @property
    def leader(self) -> str | None:
        """The server that the target `leader` means now: the last elected one that has not stepped down or crashed."""
        run = self._open()
        return None if run.controller.leader is None else run.loop.setup.topology.name(run.controller.leader)

    def step(self) -> StepResult | None:
        """Execute the next scheduled event. Returns what happened; None at the end of the run."""
        with self._advancing() as run:
            return run.step()

    def run_until(self, until: str | Callable[[], object], *, within: str | None = None) -> None:
        """Run up to a time, or until a condition holds.

        Args:
            until: a time since the start, such as "3s": everything that is scheduled before it happens, and the run
                stops at its end if that comes first. Or a function without arguments, which is called now and after
                each step.
            within: for a function: how much virtual time may pass; by default the rest of the run.

        Raises: BadRequest for a time that has passed; TimeoutError if the condition does not come to hold, with the
            attributes that it read, the faults in force and the open requests.
        """
        if callable(until):
            self._run_until_true(until, within, unmet="the condition did not hold")
            return
        if within is not None:
            raise BadRequest(f"within={within!r} limits the wait for a condition, and {until!r} is none; leave it out")
        end_ns = _time_ns("run_until", until)
        if end_ns < self._open().loop.now_ns:
            now = duration_text(self.now_ns)
            raise BadRequest(f"run_until({until!r}): it is {now} already; name a later time, or use run_for")
        with self._advancing() as run:
            run.simulator.run_until(end_ns)

    def run_for(self, duration: str) -> None:
        """Let some virtual time pass, such as "500ms"."""
        self.run_until(f"{self.now_ns + _time_ns('run_for', duration)}ns")

    def pending(self) -> tuple[Pending, ...]:
        """The messages in flight or in mailboxes, timers, syncs and scheduled faults, in the order of their times.

        Cancelled timers, and the timers and syncs of nodes that have crashed since, are left out. A message to a node
        that is down is listed: the node may be back when it arrives.
        """
        return tuple(self._open().pending())

    def hold(self, message: Pending) -> InjectedFault:
        """Keep a message of `pending` in flight, until it is delivered or dropped, or the hold is healed.

        Over TCP, the later messages of its link wait behind it.

        Raises: as `inject`; BadRequest if it is held already, or is not in flight between two nodes.
        """
        hold = self._inject_on("hold", message)
        self._holds[message.number] = hold
        return hold

    def drop(self, message: Pending) -> None:
        """Lose a message of `pending`, held or not. Raises as `inject`; BadRequest over TCP, or if it has arrived."""
        self._inject_on("drop", message)
        self._end_hold(message)

    def deliver(self, message: Pending) -> StepResult:
        """Let a message of `pending` arrive now, held or not. The result's `outcome` says whether its handler ran.

        Raises: as `inject`; BadRequest if it is not in flight, or if TCP keeps it behind another.
        """
        self._inject_on("deliver", message)
        arrival = next(step for step in iter(self.step, None) if step.number == message.number)
        self._end_hold(message)
        return arrival

    def inspect(self, node: str) -> NodeState:
        """A copy of the state of a server or a client node, by its name. Raises BadRequest if there is none.

        The name of a service with one server means that server.
        """
        run = self._open()
        topology = run.loop.setup.topology
        if isinstance(node, str) and node not in self._ids and (servers := topology.services.get(node)):
            if len(servers) > 1:
                raise BadRequest(f"{node} has {len(servers)} servers; name one of {topology.names(servers)}")
            node = topology.name(servers[0])
        if not isinstance(node, str) or node not in self._ids:
            hint = "the name of the leader is in `leader`" if node == "leader" else did_you_mean(str(node), self._ids)
            raise BadRequest(f"there is no node {node!r}; {hint}")
        node_id = self._ids[node]
        state = NodeState(node, node_id, run.loop.nodes.get(node_id), role=run.role_of(node_id))
        self._states.add(state)
        if self._inspected is not None:
            self._inspected.append(state)
        return state

    def request(self, to: str, function: str, key: str = "", value: Any = None) -> SentRequest:
        """Send one request now, from a client of the workload `manual`. `.wait()` of the result returns the response.

        It becomes a `request` step of the run's plan, and an operation of its history.

        Args:
            to: a server, or any other target, such as a service or `leader`; of several servers the first is called.

        Raises: as `inject`; BadRequest if the server has no such function; NotInjected if it has no such client.
        """
        run = self._intact()
        with run.code.loading():
            check_function(run.plan, to, function)
        first_entry = len(run.entries())
        sent = self.inject("request", to, function=function, key=key, value=value)
        events = enumerate(run.entries()[first_entry:], first_entry)
        first_entry = max(index for index, (_, _, item) in events if isinstance(item, FaultInjected))
        request = SentRequest(self, self._ids[sent.nodes[0]], detail=sent.detail, first_entry=first_entry)
        self._requests.append(request)
        return request

    def cut(self, first: Any, second: Any, /, **keys: Any) -> InjectedFault:
        """Cut the links between two servers, services or other targets: `partition(between=[first, second])`."""
        return self.inject("partition", between=[first, second], **keys)

    def inject(self, fault: str, target: Any = None, /, **keys: Any) -> InjectedFault:
        """Inject a fault now. It becomes a step of the run's plan, and lasts until it is healed or the workload ends.

        If something has happened at `now_ns` already, or the schedule acts then, the rest of that nanosecond is carried
        out first, and the fault begins at the next one.

        Args:
            fault: its name in files, or path/to/file.py:ClassName.
            target: the value of `nodes`, or else of the fault's first key, such as `isolate` of a partition.
            keys: those of the fault in a file, and of its step: `for_`, `until`, `name`, `max_affected`, `allow_empty`.

        Raises:
            InvalidFile: a mistake in the keys, as in a file. The run is unchanged.
            BadRequest: there is no such fault, the workload has ended, or the steady state has not been seen yet.
            NotInjected: the target matches no node now, or the step's limit on servers that are down is exceeded; not
                with `allow_empty`. The run records the step as skipped, as it does for a file's.
        """
        run = self._intact()
        run.check_open()
        with run.code.loading():
            step = planned_step(written_step(fault, target, keys), run.plan, now_ns=self.now_ns, folder=self._folder)
            run.check_watches(step)
            with self._advancing():
                run.reach_idle_moment()
            run.check_open()
            step = run.resolved(step)
            with self._advancing():
                event = run.inject(step)
            run.code.pin(run.plan)
        return self._injected(event, allow_empty=step.allow_empty)

    def heal(self, fault: InjectedFault | None = None) -> None:
        """Heal a fault that `inject` has returned, if it is in force; by default all of them, the last first.

        A heal takes effect as an injection does. The faults of the experiment's own schedule keep their times.
        """
        run = self._intact()
        if fault is not None and not (isinstance(fault, InjectedFault) and fault._simulation is self):
            raise BadRequest(
                f"heal({fault!r}): that is not a fault of this simulation; pass what `inject` has returned"
            )
        with self._advancing():
            for injection in run.added():
                if fault is None or injection == fault._injection:
                    run.reach_idle_moment()
                    if not run.simulator.takes_faults():
                        run.simulator.run_until(self.now_ns + 1)  # the end of the workload heals all faults
                    elif run.controller.is_in_force(injection):
                        run.heal(injection)

    def finish(self) -> Run:
        """Run to the end, check and store the run, and close the simulation.

        A violation raises no exception; test the result's `ok`.

        Raises: as `run`, also the error of an earlier step again.
        """
        run = self._open()
        self._detach_states()
        if not isinstance(run.error, Exception):  # else `execute` stores the failed run, and the error is raised below
            self._intact()
            with suppress(Exception), self._advancing():
                run.simulator.run_until(None)
                run.simulator.release()
        self._open_requests()  # they read their answers before the events move to the store
        # The experiment's file does not have the faults that were added.
        source = self._source if run.plan is self._first_plan else None
        try:
            with run.code.loading():
                done = execute(
                    run.plan, self._store, group=new_group(), watch=unwatched, source=source, simulated=run.write
                )
                if done.summary.failed is not None:
                    raise FabricError(done.summary.failed)
                if done.summary.interrupted:
                    raise KeyboardInterrupt
                return Run(trusted(open_run(done.path)))
        finally:
            self._end = "finished"
            self.close()

    def close(self) -> None:
        """Abandon the run, unless it is finished, and free its nodes. Nothing is stored."""
        self._open_requests()
        self._requests.clear()
        run, self._run = self._run, None
        if run is not None:
            self._end_ns = run.loop.now_ns
            self._detach_states()
            with run.code.running():
                run.simulator.release()

    def __enter__(self) -> Simulation:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        """Close the flows of services in order, and not whenever each is collected. It takes no lock."""
        if self._run is not None:
            self._detach_states()
            self._run.simulator.end_nodes()

    def __getattr__(self, name: str) -> Callable[..., InjectedFault]:
        if name not in FAULTS:
            raise AttributeError(f"'Simulation' object has no attribute {name!r}", name=name, obj=self)
        return partial(self._inject_by_method, name)

    def __dir__(self) -> list[str]:
        return list({*super().__dir__(), *FAULTS})

    def __repr__(self) -> str:
        plan, state = self._first_plan, f", {self._end}" if self._run is None else ""
        return f"<simulation of {plan.title}, seed {plan.seed}, at {duration_text(self.now_ns)}{state}>"

    def _inject_by_method(self, fault: str, /, *targets: Any, **keys: Any) -> InjectedFault:
        if len(targets) > 1:
            remedy = "write between=[A, B]" if fault == "partition" else "put nodes in one list, and name other keys"
            raise BadRequest(f"{fault} takes one argument without a key, not {len(targets)}; {remedy}")
        return self.inject(fault, *targets, **keys)

    def _inject_on(self, fault: str, message: Pending) -> InjectedFault:
        run = self._intact()
        run.check_open()
        message_keys(fault, message, run.loop)  # so that a refusal leaves the run unchanged
        with self._advancing():
            run.reach_idle_moment()
        return self.inject(fault, **message_keys(fault, message, run.loop))

    def _end_hold(self, message: Pending) -> None:
        if message.number in self._holds:
            self._holds.pop(message.number).heal()

    def _injected(self, event: FaultInjected | FaultSkipped, *, allow_empty: bool) -> InjectedFault:
        if isinstance(event, FaultInjected):
            nodes = tuple(map(self._open().loop.setup.topology.name, event.nodes))
            return InjectedFault(self, event.number, name=event.fault, nodes=nodes, detail=event.detail)
        if allow_empty:
            return InjectedFault(self, None, name=event.fault, nodes=(), detail=event.reason)
        skipped = f"{event.fault} at {duration_text(self.now_ns)} was skipped ({event.reason})"
        if event.fault == "request":
            raise NotInjected(skipped)
        limit = "" if event.error else ", and max_affected='all' lifts the limit"
        raise NotInjected(f"{skipped}; allow_empty=True accepts that{limit}")

    def _run_until_true(self, condition: Callable[[], object], within: str | None, *, unmet: str) -> None:
        run = self._intact()
        end_ns = NEVER_NS if within is None else self.now_ns + _time_ns("within", within)
        with run.code.running(), watched(run.simulator.may_hang):
            while not condition():
                with self._advancing():
                    if run.advance(end_ns):
                        continue
                    run.simulator.run_until(end_ns)
                inspected: list[NodeState] = []
                self._inspected = inspected
                try:
                    if condition():  # it may depend on the time
                        return
                finally:
                    self._inspected = None
                limit = "before the run ended" if run.simulator.phase == Phase.ENDED else f"within {within}"
                headline = f"{unmet} {limit}; it is {duration_text(self.now_ns)} now"
                raise TimeoutError("\n  ".join((headline, *circumstances(run, inspected, self._open_requests()))))

    def _open_requests(self) -> list[SentRequest]:
        self._requests = [request for request in self._requests if not request.done]
        return self._requests

    def _open(self) -> SteppedRun:
        if self._run is None:
            raise BadRequest(f"this simulation is {self._end}; splitbrain.simulate starts another")
        return self._run

    def _intact(self) -> SteppedRun:
        run = self._open()
        if run.error is not None:
            error = run.error if isinstance(run.error, Exception) else type(run.error).__name__
            raise BadRequest(f"the run can't go on, since it ended in the middle of a step: {error}")
        return run

    @contextmanager
    def _advancing(self) -> Iterator[SteppedRun]:
        run = self._intact()
        self._detach_states()
        with run.code.running(), run.advancing():
            yield run

    def _detach_states(self) -> None:
        while self._states:
            with suppress(KeyError):  # the last one was collected meanwhile
                self._states.pop().detach()


def _time_ns(argument: str, text: object) -> int:
    if not isinstance(text, str):
        raise BadRequest(f"{argument}: {text!r} is not a time; write a string with a unit, such as '3s' or '250ns'")
    try:
        return duration_ns(text)
    except ValueError as error:
        raise BadRequest(f"{argument}: {error}") from None
