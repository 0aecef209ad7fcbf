"""Makes a script for steered hosts: the order of a simulated run's steps, with the faults' actions between them."""

from collections.abc import Callable
from typing import Any

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.due import DELIVER
from splitbrain.cluster.engine.turns import key_of
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NOBODY, Journal
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.simulation import Phase, Simulator
from splitbrain.cluster.steering import EMIT, PRIMITIVE, Turn, fingerprint


class ScriptRecordingLoop(SimLoop):
    """A simulator that records its steps."""

    def __init__(self, setup: Setup, journal: Journal, director: Director) -> None:
        super().__init__(setup, journal, director)
        self.script: list[Turn] = []

    def handle(self, kind: int, node_id: NodeId, sender: int, what: Any) -> bool:
        word, node, whose, name, detail = key_of(kind, node_id, sender, what)
        content = fingerprint(what) if kind == DELIVER else b""
        self.script.append(Turn(self.now_ns, word, node, sender=whose, name=str(name), what=detail, content=content))
        return super().handle(kind, node_id, sender, what)

    def record(self, event: Event) -> None:
        self.script.append(Turn(self.now_ns, EMIT, NOBODY, what=event))
        super().record(event)


class ScriptRecordingControl(SimControl):
    """The simulator's fault primitives, recording each call in the script."""

    def __init__(self, loop: ScriptRecordingLoop) -> None:
        super().__init__(loop)
        self._script, self._models_tcp = loop.script, loop.setup.models_tcp
        self._now_ns: Callable[[], int] = lambda: loop.now_ns

    def _write(self, primitive: str, node: NodeId, what: Any = None) -> None:
        self._script.append(Turn(self._now_ns(), PRIMITIVE, node, name=primitive, what=what))

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._write("apply_rules", NOBODY, rules)
        super().apply_rules(rules)

    def stop_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._write("crash", node)
            super().stop_nodes((node,))

    def start_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            if self._models_tcp:
                self._write("close_connections", NOBODY, node)
            self._write("start", node, self._damages.get(node))
            if self.is_paused(node):
                self._write("pause", node)
            super().start_nodes((node,))

    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._write("pause", node)
            super().pause_nodes((node,))

    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._write("resume", node)
            super().resume_nodes((node,))

    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        for node, impaired in impairments.items():
            self._write("ail", node, impaired)
            super().apply_impairments({node: impaired})

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        for node in nodes:
            self._write("hand", node, message)
            super().deliver((node,), message)


def script_of(setup: Setup, director: Director) -> tuple[Turn, ...]:
    """Simulate a setup and record its steps, up to the end of the drain time.

    If a node's code fails, the script ends before that step, because a host would end there.
    """
    loop = ScriptRecordingLoop(setup, Journal(None, host="sim", origin_ns=0), director)
    simulator = Simulator(loop, director)
    simulator.start(ScriptRecordingControl(loop))
    try:
        simulator.run_until(None, last=Phase.DRAIN)  # hosts record their traffic themselves
    except Exception:
        return tuple(loop.script[:-1])
    return tuple(loop.script)
