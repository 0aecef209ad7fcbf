"""Maelstrom's workload `kafka`: a program keeps an append-only log for each key. Every message is unique in its log.

Each client sends messages, and polls a few keys from their committed offsets. After a poll that returned messages, its
next operation commits their offsets. With `final`, each server is polled from the beginning of each log.
"""

import random
from collections.abc import Iterable, Mapping
from typing import Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.workload import Int64
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.workloads.programs.keys import MultiKeyWorkload, Scalar, converted
from splitbrain.experiments.measure.workloads.programs.log_client import COMMIT, LIST, POLL, SEND, LogClient

SEND_SHARE = 0.5  # of the calls other than commits
_MESSAGES = dict[str, tuple[tuple[Int64, Scalar], ...] | None] | None  # Go prints an empty list or map as null
_OFFSETS = dict[str, Int64 | None] | None


# function                 key   value                  result
# send                     key   message                offset
# poll                           ((key, offset), ...)   ((key, ((offset, message), ...)), ...)
# commit_offsets                 ((key, offset), ...)
# list_committed_offsets         (key, ...)             ((key, offset), ...)
class KafkaLog(MultiKeyWorkload, frozen=True):
    """Send messages to the logs of a program, poll them, and commit and list the offsets that were polled."""

    functions: ClassVar = (SEND, POLL, COMMIT, LIST)
    model: ClassVar = "kafka-log"
    answers: ClassVar = {SEND: {"offset": Any}, POLL: {"msgs": Any}, COMMIT: {}, LIST: {"offsets": Any}}
    client_type: ClassVar = LogClient

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        """A send, or the keys that a consumer may change to."""
        sends = unique * SEND_SHARE
        if rng.random() < SEND_SHARE:
            return Call(SEND, str(self.key(rng, sends)), unique)
        return Call(LIST, "", tuple(dict.fromkeys(map(str, self.keys(rng, sends)))))

    def final_calls(self) -> Iterable[Call]:
        return (Call(POLL, "", None),)

    def request(self, command: Command) -> Body:
        value: Any = command.value
        if command.function == SEND:
            return {"type": SEND, "key": command.key, "msg": value}
        if command.function == LIST:
            return {"type": LIST, "keys": value}
        return {"type": command.function, "offsets": dict(value)}

    def result(self, command: Command, answer: Body) -> Value:
        result: Value = None
        if command.function == SEND:
            result = converted(answer["offset"], Int64, "its offset must be a whole number")
        elif command.function == POLL:
            logs = converted(answer["msgs"], _MESSAGES, "its msgs must map keys to lists of [offset, message]")
            result = tuple((key, records) for key, records in (logs or {}).items() if records)
        elif command.function == LIST:
            offsets = converted(answer["offsets"], _OFFSETS, "its offsets must map keys to whole numbers")
            result = tuple((key, offset) for key, offset in (offsets or {}).items() if offset is not None)
        return result
