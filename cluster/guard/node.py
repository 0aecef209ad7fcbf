"""The `Node` of a user's actor. It applies the checks of `sends.py`, each only as often as it can fail."""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple, cast

from splitbrain.actors.invariant_results import protect, refuse_in_invariant, running_invariant
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.request import Reply
from splitbrain.actors.unchanging import is_user_defined, vague_fields
from splitbrain.cluster.checked_values import CheckingNode, _unshared
from splitbrain.cluster.guard import sends
from splitbrain.cluster.guard.handlers import require_callable
from splitbrain.cluster.guard.sends import ANSWERS, ENCODING_ERRORS, check_encodable, encode


class _Receivers(NamedTuple):
    """The receivers that were checked, by type of message. They depend only on the actors of a setup."""

    actors: object
    of_all: dict[type, set[NodeId]]
    of_plain: dict[type, set[NodeId]]  # the types that need no other check


_last = [_Receivers(None, {}, {})]


def _checked_receivers(actors: object) -> _Receivers:
    """One record for all nodes of a run, and for all orders of a hunt's seed."""
    if (receivers := _last[0]).actors is not actors:
        receivers = _last[0] = _Receivers(actors, {}, {})
    return receivers


class GuardedNode(CheckingNode):
    """Raises TypeError or ValueError for a bad receiver, reply, value or delay."""

    check_encodable = staticmethod(check_encodable)  # for the return values of a service

    def __init__(self, node: Node, logs: frozenset[str], world: Any, *, is_simulated: bool) -> None:
        super().__init__(node, logs)
        del self.set_timer  # which `CheckingNode` binds to that of `node`
        self._checks = sends.SendChecks(world.setup, getattr(world, "nodes", {}))
        self._is_simulated = is_simulated
        self._encodes_saves = not is_simulated or world.setup.disk.throughput_bytes_s is not None
        self._disk: Any = super() if is_simulated else node  # on Ray, nodes share no values
        _, self._receivers, self._plain_receivers = _checked_receivers(world.setup.actors)
        self.send = self._fast_send()  # type: ignore[method-assign, assignment]
        if not self._encodes_saves:
            self.append = super().append  # type: ignore[method-assign]
        if world.setup.checked:
            protect(self, but=("send", "set_timer"))

    def _fast_send(self) -> Callable[[NodeId, Message], None]:
        """`send`, which skips `_checked` for the usual messages. A closure, as attributes are slow here."""
        send, checked, is_usual_answer = self._node.send, self._checked, self._checks.is_usual_answer
        plain_receivers = self._plain_receivers
        last: Any = self  # the last message that needed no copy: a broadcast is encoded once

        def fast_send(to: NodeId, message: Message) -> None:
            nonlocal last
            if running_invariant():
                refuse_in_invariant("send")
            try:
                receivers = plain_receivers.get(type(message))
                is_right = is_usual_answer(to, message) if receivers is None else to in receivers
                if is_right and message is not last:
                    hash(message)
                    encode(message)
                    last = message
            except ENCODING_ERRORS:
                is_right = False
            send(to, message if is_right and type(to) is int else checked(to, message))

        return fast_send

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self._node.send_unsaved(to, self._checked(to, message))

    def _checked(self, to: NodeId, message: Any) -> Any:
        """The message, or a copy if it has mutable parts."""
        kind: Any = type(message)
        if type(to) is not int or to not in self._receivers.get(kind, ()):
            self._checks.check_receiver(to, message)
            receivers = self._receivers.setdefault(kind, set())
            receivers.add(to)
            if not issubclass(kind, ANSWERS) and not (is_user_defined(kind) and vague_fields(kind)):
                self._plain_receivers[kind] = receivers
        if isinstance(message, ANSWERS):
            self._checks.check_answer(to, message)
        passed = _unshared(message) if self._is_simulated else message
        check_encodable(passed, kind.__name__)
        return self._checks.result_for(to, passed) if kind is Reply and passed is not message else passed

    def emit(self, event: Event) -> None:
        passed = _unshared(event) if self._is_simulated else event
        sends.check_event(passed)
        self._node.emit(passed)

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        if running_invariant():
            refuse_in_invariant("set_timer")
        if type(after_ns) is not int:
            sends.check_delay(name, after_ns)
        if after_ns < 0:  # as in `deadline - now`; the simulator's loops need times that have not passed
            after_ns = 0
        self._node.set_timer(name, after_ns, value)

    def append(self, log: str, items: Sequence[Any]) -> None:
        items = list(items)
        for item in items:
            check_encodable(item, f'an item of logs["{log}"]')
        self._disk.append(log, items)

    def save(self, **facts: Any) -> None:
        if self._encodes_saves:
            for name, value in facts.items():
                check_encodable(value, name)
        self._disk.save(**facts)

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        if self._encodes_saves:
            check_encodable(state, "the snapshot")
        self._disk.snapshot(state, log=log, drop=drop)


def guarded(node: Node, kind: type[Actor], logs: frozenset[str] = frozenset(), *, is_simulated: bool = True) -> Node:
    """The node for an actor of a user's class. Raises Misuse if its constructor can't be called.

    Args:
        logs: as in `CheckingNode`.
    """
    world: Any = getattr(node, "world", None)
    if not hasattr(world, "setup") or not world.setup.strict_sends:  # a user's own node, outside a run, has no setup
        return cast(Node, CheckingNode(node, logs)) if is_simulated else node
    if not sends.chooses_class(kind):
        require_callable(kind.__init__, ("self", "node", "settings"), "creates the actor")
    return cast(Node, GuardedNode(node, logs, world, is_simulated=is_simulated))
