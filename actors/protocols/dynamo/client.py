"""Clients that carry causal contexts: a process sends the context of its last read of a key along with its next write.

A write's value in the history is (value, the values that its process had seen of the key...), so that checkers know
which values it was meant to replace, without knowing any protocol. A process that ends with an unknown outcome loses
its session, like a client that restarts.

A set is stored as a tuple, and its siblings are merged by union, as in Jepsen's test of Riak. An `add` is one operation
of two requests: a get, and a put of all elements with the get's context. The get carries the negated serial, so that a
duplicate of its answer can't pass for the put's.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.client import Client, ClientSettings, Command, Slot
from splitbrain.actors.draws import one_of
from splitbrain.actors.errors import outcome_of
from splitbrain.actors.history import Retried
from splitbrain.actors.load import Load
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.messages import Answer, Get, Put, Scan, StampedPut
from splitbrain.actors.refusals import ConnectionRefused
from splitbrain.actors.settling import SettlingClient, SettlingWorkload
from splitbrain.actors.state.consistency import Named
from splitbrain.actors.workload import Call

READS = ("read", "get")
WRITES = ("write", "put", "delete")
SET_MODEL = "linearizable-set"
VALUE_TICK_NS = 10_000
MOST_COORDINATORS = 3  # that may refuse one operation as unavailable


class KeyView(msgspec.Struct, frozen=True):
    """A process's view of a key: its last context, and the values that this context covers."""

    context: bytes
    values: tuple[Value, ...]


EMPTY_VIEW = KeyView(b"", ())


class ContextWorkload(SettlingWorkload, frozen=True):
    """A workload for stores with causal contexts. Its last phase, `settle`, only reads: all keys in turn."""

    model: ClassVar[str] = "siblings"
    read_only_functions: ClassVar = (*READS, "scan")

    r: int | Named | None = None  # the replies that a read needs; by default the system's `r`
    w: int | Named | None = None
    once: bool = False  # whether each put comes from a new client, which reads the key, writes it, and never returns


class ContextClient(SettlingClient):
    """A pool of processes, each with its own session. They can use any server."""

    functions: ClassVar = (*READS, *WRITES, "scan", "add")
    volatile: ClassVar = {
        **SettlingClient.volatile,
        "sessions": dict[int, dict[str, KeyView]],
        "planned": dict[int, Call],
        "_stamps": dict[int, int],
        "_may_have_copy": set[int],
    }

    def __init__(self, node: Node, settings: ClientSettings) -> None:
        self._is_pinned = settings.system.get("clients") == "pinned"
        self._has_stamps = (settings.system.get("timestamps"), settings.system.get("conflicts")) == ("client", "lww")
        choice = "session" if self._is_pinned else settings.choice or "nearest"
        super().__init__(node, msgspec.structs.replace(settings, choice=choice))
        self._holds_connections = self._is_pinned  # type: ignore[misc]
        self._stamps: dict[int, int] = {}  # process -> the timestamp of its open put
        self._may_have_copy: set[int] = set()  # the processes whose refused request may still arrive as a duplicate
        self.sessions: dict[int, dict[str, KeyView]] = {}
        self.planned: dict[int, Call] = {}  # process -> the put that follows its read

    def restore(self, state: Mapping[str, Any]) -> None:
        super().restore({"_stamps": {}, "_may_have_copy": [], **state})  # a state in a stored run may lack them

    def next_call(self, slot: Slot) -> Call:
        """With `once`, each put comes from a new process, which reads the key first."""
        workload = self.settings.workload
        if self._router is not None and workload.model == "kv":
            # A read returns the largest sibling. That is the latest only if values grow with time, in all pools alike.
            self.issued = max(self.issued, (self.node.monotonic_ns() - self.started_ns) // VALUE_TICK_NS)
        if not isinstance(workload, ContextWorkload) or not workload.once or self.settles(workload):
            return super().next_call(slot)
        if slot.process in self.planned:
            return self.planned.pop(slot.process)
        call = super().next_call(slot)
        if call.function != "put":
            return call
        self.take_seat(slot)
        self.planned[slot.process] = call
        return Call("get", call.key, None)

    def settled_number(self) -> int:
        """Each pool reads all keys, since regions may see different data."""
        return self.settled + self.settings.pool

    def value_for(self, slot: Slot, call: Call, key: str) -> Value:
        """A write's value also lists the values of the key that its process has seen."""
        if call.function not in ("put", "delete"):
            return call.value
        return (call.value, *self.seen_by(slot.process, key).values)  # type: ignore[arg-type]

    def seen_by(self, process: int, key: str) -> KeyView:
        return self.sessions.get(process, {}).get(key, EMPTY_VIEW)

    def request_for(self, slot: Slot, now_ns: int) -> Message:
        """The request carries its process's context."""
        assert slot.open is not None
        return self.message_for(slot.open)

    def message_for(self, command: Command) -> Message:
        """The store's message for a command."""
        process, serial, key = command.process, command.serial, command.key
        workload = self.settings.workload
        r, w = (workload.r, workload.w) if isinstance(workload, ContextWorkload) else (None, None)
        if command.function in READS:
            return Get(process, serial, key, r)
        if command.function == "scan":
            assert isinstance(command.value, str)
            return Scan(process, serial, key, command.value)
        value = command.value
        if command.function == "add":
            if process not in self.planned:
                return Get(process, -serial, key, r)
            value = self.planned[process].value
        elif command.function in ("put", "delete"):
            assert isinstance(value, tuple)
            value = value[0]
        elif command.function != "write":
            raise ValueError(f"a store with contexts has no function {command.function!r}")
        context = self.seen_by(process, key).context
        first = self.settings.processes[self.places[process]]  # the first process of this slot
        seat = -1 if process == first else first
        fields = process, serial, key, value, command.function == "delete", context, w, seat
        if self._has_stamps:
            return StampedPut(*fields, self._stamps.setdefault(process, self.node.now_ns()))
        return Put(*fields)

    def on_answer(self, server: NodeId, answer: Answer) -> None:
        """Complete the operation; the process keeps the context that came with the reply."""
        precedes_put = answer.serial < 0
        if precedes_put and answer.process in self.planned:
            return  # a duplicate
        slot = self.slot_of(answer.process, abs(answer.serial))
        if slot is not None and answer.error == "unavailable" and self._tries_another(slot, server):
            return
        if self._router is not None and self._is_silence(answer.error) and answer.error != "copy-refused":
            if slot is not None:  # like the client of a real server, it takes a coordinator's timeout for silence
                self._avoid_target(slot, self.node.monotonic_ns())
                self.end(slot, answer.error, None)
            return
        if slot and self._router and self._follows_replies() and slot.target not in self._router.outsiders:
            self.routes[""].leader = slot.target  # and not a replica to which that has forwarded the request
        self._note_answer(server, slot)
        if slot is None:
            return
        assert slot.open is not None
        command = slot.open
        if answer.error is not None:
            was_retried = slot.attempts > 1 and outcome_of(answer.error) == "fail"
            self.end(slot, "copy-refused" if was_retried else answer.error, None)
            return
        if command.function != "scan":
            values = self.written(command) if command.function in WRITES else answer.siblings
            self.sessions.setdefault(answer.process, {})[command.key] = KeyView(answer.context, values)
        if precedes_put:
            self.planned[slot.process] = Call("put", command.key, _union(answer.siblings, command.value))
            if slot.attempts > 1 and slot.process in self._refusals:
                # The get had no effect. In a first attempt it still counts as a send, as it does in stored runs.
                state = self._state_of(slot)
                state.is_moving = not state.is_refused
            self.ask(slot, server)
        else:
            self.end(slot, None, self.result(command, answer))

    def _tries_another(self, slot: Slot, server: NodeId) -> bool:
        """Pass an operation that a coordinator has refused to another, which may reach more replicas.

        Cassandra's drivers do so too, and it matches a redirect by a server that knows no leader.
        """
        if self._router is None or self.final_reads is not None or self._is_pinned:
            return False
        if self._has_sessions():  # its next operation begins a session elsewhere
            self._router.refused(slot.target, self.node.monotonic_ns())
            return False
        if server in slot.redirected_by:  # forwarded back to it, or a duplicate while another one writes
            slot.attempts += 1  # so the outcome is unknown
            return False
        slot.redirected_by += (slot.target, server)
        self._note_answer(server, slot)
        refusals, others = len(slot.redirected_by) // 2, self._router.others(slot.redirected_by)
        if not others or refusals >= MOST_COORDINATORS:
            return False
        self.node.emit(Retried(slot.process, slot.attempts + refusals))
        self.ask(slot, one_of(self.choices, others))
        return True

    def _on_connection_refused(self, server: NodeId, refusal: ConnectionRefused) -> None:
        """A starting server can't rule out duplicates. But a stamped write may be applied twice, and so can move on.

        Without `gossip_settle` it does not, as in stored runs.
        """
        may_repeat = self._has_stamps and self.settings.system.get("gossip_settle_ns")
        if may_repeat and not refusal.is_only_copy and self.slot_of(refusal.process, refusal.serial) is not None:
            self._may_have_copy.add(refusal.process)
            refusal = ConnectionRefused(refusal.process, refusal.serial)
        super()._on_connection_refused(server, refusal)

    def written(self, command: Command) -> tuple[Value, ...]:
        """A process's view of a key after an acknowledged write: that write alone, which replaces what it saw."""
        if command.function == "write":
            return (command.value,)
        assert isinstance(command.value, tuple)
        return command.value[:1] if command.function == "put" else ()

    def result(self, command: Command, answer: Answer) -> Value:
        """The value in the history: a get's siblings, for a read their union or the largest, else the argument."""
        if command.function in ("get", "scan"):
            return answer.siblings  # type: ignore[return-value]
        if command.function == "read" and self.settings.workload.model == SET_MODEL:
            return _union(answer.siblings)
        if command.function == "read":
            return max(answer.siblings, key=msgspec.msgpack.encode, default=None)
        return command.value

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        if slot.open is not None and slot.open.function == "add":
            self.planned.pop(slot.process, None)
        self._stamps.pop(slot.process, None)
        if slot.process in self._may_have_copy:
            self._may_have_copy.remove(slot.process)
            error = "connection-reset" if outcome_of(error) == "fail" else error
        super().end(slot, error, value)

    def _is_silence(self, error: str | None) -> bool:
        return super()._is_silence(error) or (self._is_pinned and outcome_of(error) == "info")

    def take_seat(self, slot: Slot) -> None:
        """Also drop the session of the process that ends."""
        self.sessions.pop(slot.process, None)
        self.planned.pop(slot.process, None)
        super().take_seat(slot)

    handlers: ClassVar = {Answer: on_answer, Load: Client.on_load}


def _union(siblings: tuple[Any, ...], *added: Any) -> Value:
    """The elements of a set's siblings and the added ones, sorted."""
    elements = set(added).union(*siblings)
    if set(map(type, elements)) == {int} and (numbers := sorted(elements))[0] >= 0:
        return tuple(numbers)  # natural numbers sort as their encodings do, and much faster
    return tuple(sorted(elements, key=msgspec.msgpack.encode))
