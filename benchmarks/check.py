"""`splitbrain bench check`: the time and memory of checkers, and how both grow with the history.

The histories are those of atomic registers, or of a strictly serializable store of lists: each operation takes effect
at a random moment of its interval. Each file is read and checked in a process of its own, whose peak memory the
operating system reports.
"""

import heapq
import json
import math
import multiprocessing
import random
import re
import resource
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.benchmarks import appends
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.failures import BenchmarkFailed

Progress = Callable[[object], None]
CLIENTS = 50
TIMEOUT_S = 120.0
ROUNDS = 3


class Case(NamedTuple):
    """The parameters of a generated history."""

    model: str
    operations: int
    keys: int
    clients: int
    unknown: float  # share of operations that are never answered


class CheckResult(NamedTuple):
    """The verdict on a history, and the cost of reading and checking it."""

    valid: Any
    read_s: float
    judge_s: float
    peak_mb: float
    method: str


REGISTER = [Case("register", size, keys, CLIENTS, 0.0) for keys in (64, 8) for size in (62_500, 250_000, 1_000_000)]
CAS = [Case("cas-register", size, 64, 10, 0.01) for size in (25_000, 50_000, 100_000)]
CAS_CROWDED = Case("cas-register", 100_000, 64, 640, 0.01)  # 10 clients per key
LIST_APPEND = [Case("list-append", size, appends.KEYS, appends.CLIENTS, 0.0) for size in (250_000, 1_000_000)]
VALUES = 5  # values of the compare-and-set registers; few, so that they repeat


def figures(progress: Progress, *, small: bool = False) -> dict[str, float]:
    """Read and check times, peak memory, and the exponents of growth (1 is linear)."""
    took: dict[Case, CheckResult] = {}
    for cases in (REGISTER[:3], REGISTER[3:], [*CAS, CAS_CROWDED], LIST_APPEND):
        took |= _measure(cases, progress, small=small)
    wide, narrow = took[REGISTER[2]], took[REGISTER[5]]
    quarter, tenth = took[REGISTER[1]], took[CAS[0]]
    some, many = (took[case] for case in LIST_APPEND)
    return {
        "register_1m_s": wide.judge_s,
        "register_1m_mb": wide.peak_mb,
        "register_1m_read_s": wide.read_s,
        "register_1m_8_keys_s": narrow.judge_s,
        "register_1m_8_keys_mb": narrow.peak_mb,
        "register_growth": exponent(wide.judge_s / quarter.judge_s, 4),
        "cas_100k_s": took[CAS[-1]].judge_s,
        "cas_100k_mb": took[CAS[-1]].peak_mb,
        "cas_100k_crowded_s": took[CAS_CROWDED].judge_s,
        "cas_growth": exponent(took[CAS[-1]].judge_s / tenth.judge_s, 4),
        "list_append_1m_s": many.judge_s,
        "list_append_1m_read_s": many.read_s,
        "list_append_1m_mb": many.peak_mb,
        "list_append_growth": exponent(many.judge_s / some.judge_s, 4),
    }


def _measure(cases: list[Case], progress: Progress, *, small: bool) -> dict[Case, CheckResult]:
    """The lowest costs of histories that are compared with each other."""

    def check(case: Case, path: Path) -> CheckResult:
        result = in_a_process(path, case.model)
        progress(described(case, result))
        if result.valid is not True:
            raise BenchmarkFailed(f"the verdict on a correct {case.model} history is {result.valid}")
        return result

    with tempfile.TemporaryDirectory() as folder:
        sides = {}
        for number, case in enumerate(cases):
            sized = case._replace(operations=case.operations // 500) if small else case
            path = Path(folder) / f"{number}.jsonl"
            with path.open("w") as file:
                file.writelines(appends.lines(sized.operations) if case in LIST_APPEND else lines(sized))
            sides[case] = partial(check, sized, path)
        return alternate(sides, rounds=1 if small else ROUNDS, best=_lowest)


def _lowest(results: list[CheckResult]) -> CheckResult:
    fastest = min(results, key=lambda result: result.judge_s)
    return fastest._replace(read_s=min(result.read_s for result in results))


def described(case: Case, took: CheckResult) -> str:
    """A case's result as one line of text."""
    return (
        f"{case.model:>12}  {case.operations:>9,} operations  {case.keys:>2} keys  {case.clients:>3} clients  "
        f"read {took.read_s:6.2f} s  judged {took.judge_s:6.2f} s  {took.peak_mb:5.0f} MB  {took.valid} ({took.method})"
    )


def exponent(ratio: float, size_ratio: float) -> float:
    return math.log(ratio) / math.log(size_ratio)


def in_a_process(path: Path, model: str) -> CheckResult:
    """Read and check a file in a fresh process."""
    context = multiprocessing.get_context("spawn")
    ours, theirs = context.Pipe()
    process = context.Process(target=_judge, args=(path, model, theirs))
    process.start()
    theirs.close()
    try:
        result: CheckResult = ours.recv()
    except EOFError:
        raise BenchmarkFailed(f"the process that checked a {model} history died; is memory short?") from None
    finally:
        process.join()
    return result


def _judge(path: Path, model: str, pipe: Connection) -> None:
    from splitbrain.experiments.measure.checkers.foreign import Options, judge
    from splitbrain.experiments.measure.formats import read_history

    began = time.perf_counter()
    history = read_history(path).history
    read = time.perf_counter()
    verdict = judge(history, model, Options(timeout_s=TIMEOUT_S))
    judged = time.perf_counter()
    pipe.send(CheckResult(verdict.valid, read - began, judged - read, peak_mb(), verdict.method.partition(" ")[0]))


def peak_mb() -> float:
    """This process's peak memory. Prefers the kernel's VmHWM, because rusage includes the parent's peak before exec."""
    status = Path("/proc/self/status")
    if status.is_file():
        return int(re.search(r"VmHWM:\s+(\d+) kB", status.read_text())[1]) / 1024  # type: ignore[index]
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak / (1024 * 1024 if sys.platform == "darwin" else 1024)  # macOS counts bytes


def lines(case: Case, seed: int = 1) -> Iterator[str]:
    """The history as JSON Lines, in order of call."""
    rng = random.Random(seed)
    intervals = sorted(_intervals(case, rng))
    state: dict[int, Any] = {}
    by_call = []
    for _, call, end, client, key, number, lost in intervals:
        function = rng.choice(("read", "write") if case.model == "register" else ("read", "write", "cas"))
        current = state.get(key)
        value, outcome = _draw_operation(function, current, number, case, rng)
        if function != "read" and outcome == "ok" and not (lost and rng.random() < 0.5):
            state[key] = value[1] if function == "cas" else value
        fields = f'"client": {client}, "key": "k{key}", "f": "{function}", "value": {json.dumps(value)}, "call": {call}'
        ending = ', "type": "info"' if lost else f', "return": {end}, "type": "{outcome}"'
        by_call.append((call, f"{{{fields}{ending}}}\n"))
    by_call.sort()
    return (line for _, line in by_call)


def _draw_operation(function: str, current: Any, number: int, case: Case, rng: random.Random) -> tuple[Any, str]:
    """The value and the outcome of an operation on a register that holds `current`."""
    if function == "read":
        return current, "ok"
    if function == "cas":
        expected = rng.randrange(VALUES)
        return [expected, rng.randrange(VALUES)], "ok" if current == expected else "fail"
    return (number if case.model == "register" else rng.randrange(VALUES)), "ok"


def _intervals(case: Case, rng: random.Random) -> Iterator[tuple[int, int, int, int, int, int, bool]]:
    """Yield (time of effect, call, return, client, key, number, lost) per operation.

    A client whose reply is lost continues under a new id.
    """
    free = [(rng.randrange(1000), client) for client in range(case.clients)]
    heapq.heapify(free)
    fresh = case.clients
    for number in range(case.operations):
        call, client = heapq.heappop(free)
        moment = call + rng.randrange(1, 1000)
        end = moment + rng.randrange(1, 1000)
        lost = rng.random() < case.unknown
        yield moment, call, end, client, rng.randrange(case.keys), number, lost
        if lost:
            client, fresh = fresh, fresh + 1
        heapq.heappush(free, (end + rng.randrange(1, 10), client))
