"""The clients' part of a workload's `preload`: keys that are written once in the warm-up, and then only read.

Until its keys are written, a pool lends some of its processes to those writes, as in YCSB's load phase. A write that
does not succeed is made again with a new value, since checkers tell writes apart by their values.
"""

import random
from collections.abc import Iterable
from typing import NamedTuple

import msgspec

from splitbrain.actors.final_reads import RetryQueue
from splitbrain.actors.message import Event, Message
from splitbrain.actors.workload import Call, Workload


class KeyNumbers(NamedTuple):
    """The arguments of a `range` of keys, in which 9 stands for k9."""

    first: int
    stop: int
    step: int = 1

    def names(self) -> list[str]:
        return [f"k{number}" for number in range(*self)]


class KeysUnwritten(Event, frozen=True):
    """The preloaded keys that a pool never tried to write, as a `range`. Emitted on `StopOperations`, if it has any."""

    workload: str
    first: int
    stop: int
    step: int


class SkipUnwritten(Message, frozen=True):
    """Passes the reports of all pools on to one, which also reads the others' keys. Sent only if there are any."""

    reports: tuple[KeysUnwritten, ...]


class PreloadWrites(RetryQueue[str]):
    """The keys that a pool has yet to write. It tries them in order, and each once before it repeats any."""

    attempts: int = 0
    unwritten: tuple[KeysUnwritten, ...] = ()  # what the pools have reported; known just before the final reads

    def start(self, process: int) -> str:
        self.attempts += 1
        return super().start(process)


class PreloadSettings(msgspec.Struct, frozen=True, kw_only=True):
    """What one pool does with the preloaded keys of its keyspace."""

    write_function: str
    read_function: str
    written: KeyNumbers  # this pool's part of its workload's keys
    read: KeyNumbers  # all of the keyspace's; their step is 1
    read_finally: KeyNumbers  # all of its workload's
    read_share: float  # of the workload's reads
    writers: int  # the most writes that are open at a time
    within_ns: int  # no write begins later than this after the start

    def redirected(self, call: Call, workload: Workload, rng: random.Random) -> Call:
        """A workload's call, or in place of some of its reads the read of a preloaded key."""
        if call.function != self.read_function or rng.random() >= self.read_share:
            return call
        index = workload._draw_key_index(rng, self.read.stop - self.read.first)
        return call._replace(key=f"k{self.read.first + index}")

    def final_calls(self, workload: str, unwritten: Iterable[KeysUnwritten]) -> list[Call]:
        """The reads of a workload's keys. If a pool's report is missing, all of that pool's keys are read."""
        numbers = set(range(*self.read_finally))
        for keys in unwritten:
            if keys.workload == workload:
                numbers.difference_update(range(keys.first, keys.stop, keys.step))
        return [Call(self.read_function, f"k{number}", None) for number in sorted(numbers)]
