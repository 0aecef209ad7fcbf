"""The simulator as a fabric. The same setup gives the same run, bit for bit."""

import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from traceback import extract_tb
from typing import Any

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.message_recorder import MessageRecorder
from splitbrain.cluster.fabric import FabricResult, NodeFailed, Progress, Setup, unwatched
from splitbrain.cluster.journal import WITH_MESSAGES, Journal, Written
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.sim.checked_loop import CheckedLoop, PlainLoop
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.trace import Trace, TracedLoop


class SimControl(Control):
    """The levers of the simulator."""

    def __init__(self, loop: SimLoop) -> None:
        super().__init__(loop.setup.topology, loop.setup.density)
        self._loop = loop

    @property
    def now_ns(self) -> int:
        return self._loop.now_ns

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._loop.apply_rules(rules)

    def stop_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.crash(node)

    def start_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            damage = self.take_damage(node)
            if damage is not None:
                self._loop.damages[node] = damage
            self._loop.start(node)
            if self.is_paused(node):
                self._loop.pause(node)

    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.pause(node)

    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.resume(node)

    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        self._loop.change_impairments(impairments)

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        for node in nodes:
            self._loop.hand(node, message)


def run(
    setup: Setup,
    director: Director,
    folder: Path,
    watch: Callable[[Progress], None],
    *,
    trace: Path | None = None,
    follow: Callable[[list[Written]], None] | None = None,
    **_: Any,
) -> FabricResult:
    """Simulate a setup to its end; see `splitbrain.cluster.fabric.Fabric`.

    Args:
        follow: is given all entries as they are journalled, unless messages are too, in a journal of their own.
        trace: a file to write every step and every call of a node to; see `splitbrain.cluster.sim.trace`.

    Raises: NodeFailed.
    """
    (folder / "journal").mkdir(parents=True, exist_ok=True)
    began_s = time.monotonic()
    with ExitStack() as files:
        path = folder / "journal" / "sim.msgpack"
        journal = files.enter_context(Journal(path, host="sim", origin_ns=0, record=setup.record))
        loop: SimLoop
        if trace is not None:
            loop = TracedLoop(setup, journal, director, trace=files.enter_context(Trace(trace)))
        elif setup.record in WITH_MESSAGES:
            loop = PlainLoop(setup, journal, director)
        else:
            loop = loop_of(setup, journal, director, watched=watch is not unwatched)
        if setup.record in WITH_MESSAGES:
            path = folder / "journal" / "sim-messages.msgpack"
            loop.recorder = MessageRecorder(files.enter_context(Journal(path, host="sim", origin_ns=0)))
        else:
            journal.follow = follow
        try:
            interrupted = run_loop(loop, director, watch)
        except Exception as error:
            if (failed := code_that_failed(error, loop)) is None:
                raise
            raise NodeFailed(failed) from error
        digest = loop.hexdigest()
    return FabricResult(
        digest=digest,
        messages=loop.delivered,
        wall_s=time.monotonic() - began_s,
        virtual_s=loop.now_ns / 1e9,
        interrupted=interrupted,
    )


def loop_of(setup: Setup, journal: Journal, director: Director, *, watched: bool = True) -> SimLoop:
    """The loop for a setup: the fast one, unless a trace or the like needs each step; `watched` as in `SimLoop`."""
    return (CheckedLoop if setup.checked else FastLoop)(setup, journal, director, watched=watched)


def run_loop(loop: SimLoop, director: Director, watch: Callable[[Progress], None]) -> bool:
    """Start all nodes and run them to the end of the setup. Returns whether it was interrupted."""
    setup, interrupted = loop.setup, False
    director.begin(SimControl(loop), loop.record)
    loop.schedule_director()
    for node in range(len(setup.topology.regions)):
        loop.start(node)
    with loop.interrupts:
        try:
            run_workload(loop, setup.duration_ns, watch)
        except KeyboardInterrupt:
            interrupted = True
        finally:
            director.finish(loop.now_ns)
        if not interrupted:
            try:
                loop.run_until(loop.now_ns + setup.drain_ns, watch)
                loop.interrupts.look()
            except KeyboardInterrupt:
                interrupted = True
    loop.record_loads(idle=False)
    loop.record(loop.traffic())
    for driven in loop.nodes.values():
        driven.end()
    return interrupted


def run_workload(loop: SimLoop, until_ns: int, watch: Callable[[Progress], None]) -> None:
    """Run until that time or the workload's end, and record the CPUs' load: that of the warm-up separately."""
    setup = loop.setup
    if 0 < setup.warm_up_ns < min(until_ns, setup.duration_ns):
        loop.run_until(setup.warm_up_ns, watch)
        loop.record_loads()
        if loop.now_ns < setup.warm_up_ns:  # the director has ended the run
            return
    loop.run_until(min(until_ns, setup.duration_ns), watch)
    if loop.now_ns < until_ns or until_ns >= setup.duration_ns:
        loop.record_loads(idle=False)


def code_that_failed(error: Exception, loop: SimLoop) -> str | None:
    """The node with code that raised the error that ended a run, with time and place; None if there is none."""
    node = loop.failed_node()
    if node is None or isinstance(error, MemoryError):
        return None
    name, function = loop.setup.topology.name(node), extract_tb(error.__traceback__)[-1].name
    return f"{type(error).__name__}: {error} ({name}, {loop.now_ns / 1e6:.1f} ms, in {function})"
