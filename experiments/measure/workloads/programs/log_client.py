"""The clients of `kafka-log`, which are consumers too: each remembers where its next poll begins.

A consumer chooses keys, lists their committed offsets, and polls from there. It commits what a poll has returned with
its next call. In the final phase, each server is polled from offset 0 for each key that this pool has sent to.
"""

from collections import deque
from dataclasses import dataclass, field
from typing import Any, ClassVar, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.caller import Slot
from splitbrain.actors.client import ClientSettings
from splitbrain.actors.final_reads import FinalReads, StartFinalReads
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.settings import SECOND
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.workloads.programs.keys import KeyedClient

SEND, POLL, COMMIT, LIST = "send", "poll", "commit_offsets", "list_committed_offsets"
CHANGE_SHARE = 1 / 8  # of a consumer's turns, in which it changes its keys instead of polling
FINAL_KEYS = 8  # in one final poll
FINAL_POLLING_NS = 10 * SECOND  # final polls for a missing message end after so long without any message

Offsets: TypeAlias = tuple[tuple[str, int], ...]


@dataclass(slots=True)
class Consumer:
    """The state of one client between its calls."""

    next: dict[str, int] = field(default_factory=dict)  # its keys -> where its next poll begins
    uncommitted: Offsets = ()


class LogClient(KeyedClient):
    """A pool of producers and consumers."""

    def __init__(self, node: Node, settings: ClientSettings) -> None:
        super().__init__(node, settings)
        self.consumers = [Consumer() for _ in self.slots]
        self.acknowledged: dict[str, int] = {}  # key -> the highest offset of a send
        self.polled: dict[str, int] = {}  # key -> the highest offset that a poll has returned
        self.unread: dict[NodeId, deque[tuple[str, int]]] = {}  # by server: what its final polls have yet to request
        self.final_until_ns = 0

    def next_call(self, slot: Slot) -> Call:
        consumer = self.consumers[self.places[slot.process]]
        if consumer.uncommitted:
            offsets, consumer.uncommitted = consumer.uncommitted, ()
            return Call(COMMIT, "", offsets)
        call = super().next_call(slot)
        if call.function == SEND:
            return call
        if consumer.next and self.calls.random() >= CHANGE_SHARE:
            return Call(POLL, "", tuple(consumer.next.items()))
        keys: Any = call.value
        prefixed = tuple(self.settings.prefix + key for key in keys)
        consumer.next = dict.fromkeys(prefixed, 0)  # if the request fails, it polls from the beginning
        return Call(LIST, "", prefixed)

    def with_key_values(self, call: Call) -> Call:
        return call._replace(value=self.next_value(call.key)) if call.function == SEND else call

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        assert slot.open is not None
        command, consumer = slot.open, self.consumers[self.places[slot.process]]
        result: Any = value
        if error is None and command.function == SEND:
            self.acknowledged[command.key] = max(result, self.acknowledged.get(command.key, result))
        elif error is None and command.function == LIST:
            consumer.next.update((key, max(0, offset)) for key, offset in result if key in consumer.next)
        elif error is None and command.function == POLL:
            last = {key: max(offset for offset, _ in records) for key, records in result}
            self.polled.update((key, max(offset, self.polled.get(key, offset))) for key, offset in last.items())
            if self.final_reads is not None and slot.process in self.final_reads.open:
                self._continue_final_polls(slot.process, last, self.final_reads)
            else:
                consumer.uncommitted = tuple((key, offset) for key, offset in last.items() if key in consumer.next)
                consumer.next.update((key, offset + 1) for key, offset in consumer.uncommitted)
        super().end(slot, error, value)

    # the final phase

    def _begin_final_polls(self, sender: NodeId, start: StartFinalReads) -> None:
        self.final_until_ns = self.node.monotonic_ns() + FINAL_POLLING_NS
        self.unread = {server: deque((key, 0) for key in self.acknowledged) for server in start.servers}
        self.on_final_reads(sender, start if self.acknowledged else StartFinalReads(()))

    def _begin_final_read(self, slot: Slot, reads: FinalReads) -> None:
        if reads.queued and (read := reads.queued[-1]).value is None:  # else it is the repetition of a failed poll
            unread = self.unread[read.server]
            reads.queued[-1] = replace(read, value=tuple(unread.popleft() for _ in range(min(FINAL_KEYS, len(unread)))))
        super()._begin_final_read(slot, reads)

    def _continue_final_polls(self, process: int, last: dict[str, int], reads: FinalReads) -> None:
        """Queue a server's next poll, if it has not returned all. `last` has the highest offsets of its answer."""
        read = reads.open[process]
        requested: Any = read.value
        unread, now_ns = self.unread[read.server], self.node.monotonic_ns()
        has_advanced = any(last.get(key, -1) >= offset for key, offset in requested)
        if has_advanced:
            self.final_until_ns = now_ns + FINAL_POLLING_NS
        for key, offset in requested:
            if last.get(key, -1) >= offset:
                if last[key] < self.acknowledged[key]:
                    unread.appendleft((key, last[key] + 1))
            elif self.polled.get(key, -1) < self.acknowledged[key] and now_ns < self.final_until_ns:
                unread.append((key, offset))
        if unread:
            reads.queued.insert(0, replace(read, value=None))
        if unread and not has_advanced:
            del reads.open[process]  # so `end` pauses this process, as after any operation that is no final read

    handlers: ClassVar = {**KeyedClient.handlers, StartFinalReads: _begin_final_polls}
