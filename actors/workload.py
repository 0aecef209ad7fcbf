"""The workload of clients: their operations, their rate, and their time-outs."""

import random
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Annotated, ClassVar, Literal, NamedTuple

from splitbrain.actors.draws import between, zipf
from splitbrain.actors.message import Value
from splitbrain.actors.routing import MAX_ZIPF, ClientModel, redefines
from splitbrain.actors.settings import MS, SECOND, DurationNs, Most, Rate, Settings, Share

MAX_CLIENTS = 100_000  # processes; an open loop needs its rate times its time-out
MAX_FINAL_READS = 1_000_000  # of a workload: calls x servers. Validation lists the calls, and clients hold the reads
_MAX_ATTEMPTS = 100
_MAX_BACKOFF = 100
LOCKING = frozenset(("acquire", "lock"))  # the functions that take a lock
SURROGATE = re.compile(r"[\ud800-\udfff]")  # a string with one has no UTF-8 form


class Call(NamedTuple):
    """A workload's next operation."""

    function: str
    key: str
    value: Value


class PreloadFunctions(NamedTuple):
    """The functions with which clients write and read a workload's preloaded keys."""

    write: str
    read: str


class Phase(Settings, frozen=True):
    """A phase in which a workload has a constant rate. At 0/s, the clients send nothing."""

    for_ns: DurationNs
    rate: Rate

    def problems(self) -> list[tuple[str, str]]:
        problems = []
        if self.for_ns <= 0:
            problems.append(("for_ns", "a phase's duration must be above 0"))
        if self.rate < 0:
            problems.append(("rate", "a rate can't be negative"))
        return problems


class Retry(Settings, frozen=True):
    """How often and when a client resends an operation before it gives up.

    The command keeps its process and serial, so a server can detect the copy. A `Service` runs its function again,
    unless that is in `at_most_once`.
    """

    attempts: Annotated[int, Most(_MAX_ATTEMPTS)] = 1  # the attempts in total; 1: no retry
    after_ns: DurationNs = 500 * MS  # how long to wait for a response before the next attempt
    backoff: Annotated[float, Most(_MAX_BACKOFF)] = 2.0  # each wait is this many times the one before
    jitter: Share = 0.0  # each wait is lengthened by a random percentage, up to this one
    budget: Share | None = None
    """A client starts with 10 retries, and earns this fraction of one per success; none: no limit."""

    def problems(self) -> list[tuple[str, str]]:
        problems = []
        if self.budget is not None and self.budget <= 0:
            problems.append(("budget", "it must be above 0; for no retries, write attempts: 1"))
        if not 1 <= self.attempts <= _MAX_ATTEMPTS:
            problems.append(("attempts", f"it must be from 1 to {_MAX_ATTEMPTS}"))
        if self.after_ns <= 0:
            problems.append(("after_ns", "a wait must be above 0"))
        if not 1 <= self.backoff <= _MAX_BACKOFF:
            problems.append(("backoff", f"a backoff must be between 1 and {_MAX_BACKOFF}"))
        return problems


class Workload(ClientModel, frozen=True):
    """The base class of workloads, which add their fields and `call`."""

    functions: ClassVar[tuple[str, ...]] = ()  # the functions that it may call
    read_only_functions: ClassVar[tuple[str, ...]] = ("read",)  # those that clients may resend after a reset
    model: ClassVar[str] = "kv"  # the model of these functions; checkers list it in `Checker.models`
    is_manual: ClassVar[bool] = False  # whether its clients start an operation only on `StartOperation`
    _follows_key_zipf: ClassVar[bool] = False
    _preload_functions: ClassVar[PreloadFunctions | None] = None  # None: it can't preload keys

    clients: Annotated[int, Most(MAX_CLIENTS)] = 10
    """Client processes in all regions together; if unset, as many as `rate` needs."""
    rate: Rate | None = None
    """Operations per second, in total; if unset, each client waits for its last response (a closed loop)."""
    timeout_ns: DurationNs = 2 * SECOND
    retry_pause_ns: DurationNs = 50 * MS  # the wait before the next attempt when no leader is known
    read_at: Literal["leader", "near"] = "leader"
    """Where reads are sent; if unset, near for systems whose followers may serve reads."""
    retry: Retry = Retry()
    phases: tuple[Phase, ...] = ()
    """Rates over time, instead of `rate`; 0/s is allowed, and the last rate lasts until the end."""

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        """Choose the next operation. `unique` is an integer unique in this run; `seen` is the last result by key."""
        raise NotImplementedError

    def _draw_key_index(self, rng: random.Random, count: int) -> int:
        """Draw one of `count` keys, numbered from 0: uniformly, or by `key_zipf` with 0 as the most frequent."""
        return zipf(rng, count, self.key_zipf) - 1 if self.key_zipf else between(rng, 0, count - 1)

    def final_calls(self) -> Iterable[Call]:
        """The reads that cover everything that `call` may have written.

        With `final` in the experiment file, each of them is sent to each server at the end of the run.
        """
        return ()

    def _final_calls_after(self, unique: int) -> Iterable[Call]:
        """The final calls of a pool whose unique numbers have reached `unique`, for keys that change during a run."""
        return self.final_calls()

    def _repeats_final_call(self, result: Value) -> bool:
        """Whether a final call that has succeeded with this result must be made again."""
        return False

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if not 1 <= self.clients <= MAX_CLIENTS:
            problems.append(("clients", f"{self.clients:,} clients; the number must be from 1 to {MAX_CLIENTS:,}"))
        if self.rate is not None and self.rate <= 0:
            problems.append(("rate", "a rate must be above 0; leave it out for a closed loop"))
        if self.timeout_ns <= 0:
            problems.append(("timeout_ns", "a timeout must be above 0"))
        if self.retry_pause_ns <= 0:
            problems.append(("retry_pause_ns", "a pause must be above 0"))
        if self.key_zipf is not None and not self._follows_key_zipf:
            problems.append(("key_zipf", "only built-in workloads that draw keys have this setting; leave it out"))
        elif not 0 <= (self.key_zipf or 0) <= MAX_ZIPF:
            problems.append(("key_zipf", f"the exponent must be between 0 (uniform) and {MAX_ZIPF}; YCSB's is 0.99"))
        if self.phases and self.rate is not None:
            problems.append(("rate", "the phases set the rate; leave this one out"))
        if self.phases and not any(phase.rate for phase in self.phases):
            problems.append(("phases", "the rate of some phase must be above 0"))
        if self.retry.attempts > 1 and self.retry.after_ns >= self.timeout_ns:
            problems.append(("retry.after_ns", "it must be below the timeout, at which a client gives up"))
        return problems + [("preload", message) for message in _preload_problems(self)]

    @property
    def is_open(self) -> bool:
        """Whether operations arrive at a rate, even if no process is free."""
        return self.rate is not None or bool(self.phases)

    @property
    def takes_turns(self) -> bool:
        """Whether an open loop spreads its operations evenly over its processes, instead of reusing the first idle one.

        A lock is held by a process, so only calls from different processes test it.
        """
        return not LOCKING.isdisjoint((*self.functions, *(getattr(self, "mix", None) or ())))

    def rate_at(self, since_ns: int) -> tuple[float, int | None]:
        """The rate at a time after the start, and when the next phase begins (None: never)."""
        end_ns = 0
        for phase in self.phases:
            end_ns += phase.for_ns
            if since_ns < end_ns and phase is not self.phases[-1]:
                return phase.rate, end_ns
        rate = self.phases[-1].rate if self.phases else self.rate
        assert rate is not None
        return rate, None


def draw_call(workload: Workload, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
    """A workload's next call. Raises Misuse, which names the workload's method, unless its key can be recorded."""
    call = workload.call(rng, unique, seen)
    key = getattr(call, "key", None)
    if isinstance(key, str) and (key.isascii() or not SURROGATE.search(key)):
        return call
    from splitbrain.actors.service_engine import Misuse  # lazy: only a mistake needs it

    remedy = "give Call(function, key, value), with a string of valid Unicode as the key"
    raise Misuse(f"{type(workload).__name__}.call gives {call!r}; {remedy}", workload.call)


def preload_of(workload: Workload) -> int:
    """How many keys a workload preloads; 0 for a class that has an attribute of its own with this name."""
    return workload.preload if workload.preload and not redefines(workload, "preload") else 0


def _preload_problems(workload: Workload) -> Iterator[str]:
    if preload_of(workload) < 0:
        yield "a number of keys can't be negative"
    elif preload_of(workload) and workload._preload_functions is None:
        able = "register, set, append, siblings and carts"
        yield f"only the workloads {able} can preload keys; use one of them, beside this one or in its place"


def declared_reads(workload: Workload) -> tuple[str, ...]:
    """A workload's `read_only_functions`; the default if its class uses that name for something other than names."""
    names: object = workload.read_only_functions
    if isinstance(names, tuple | list | set | frozenset) and all(isinstance(name, str) for name in names):
        return tuple(sorted(names))
    return Workload.read_only_functions
