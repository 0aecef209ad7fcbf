"""Tests a checker from both sides: it accepts a correct history, and rejects it once an anomaly is planted."""

import random
import sys
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

from support.histories.small import operation

from splitbrain.actors.history import Operation, Outcome
from splitbrain.experiments.measure.checkers import CHECKERS, anomalies, foreign
from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.formats import read_history
from splitbrain.experiments.measure.formats.writing import edn_lines, json_lines

NEW = 1_000
"""No correct history has a process or a value of this number or more."""


class Do(NamedTuple):
    """An operation to plant. Its process is counted from NEW."""

    process: int
    function: str
    key: str
    value: Any = None
    result: Any = None
    outcome: Outcome = "ok"
    error: str | None = None


def write(process: int, key: str, value: Any, outcome: Outcome = "ok") -> Do:
    return Do(process, "write", key, value, value, outcome)


def append(process: int, key: str, value: Any) -> Do:
    return Do(process, "append", key, value, value)


def read(process: int, key: str, result: Any) -> Do:
    return Do(process, "read", key, None, result)


def planted(history: Sequence[Operation], done: Iterable[Do], *, among: random.Random | None = None) -> list[Operation]:
    """The history with these operations one after another: at its end, or with `among` at a random time in it."""
    end_ns = max((one.return_ns or one.invoke_ns for one in history), default=0) + 1
    start_ns = end_ns if among is None else among.randrange(end_ns)
    added = []
    for number, do in enumerate(done):
        what, time_ns = do._asdict(), start_ns + 10 * number
        process, outcome = NEW + what.pop("process"), what.pop("outcome")
        added.append(operation(time_ns, process, time_ns, time_ns + 5, outcome, ended_ns=time_ns + 5, **what))
    return sorted([*history, *added], key=lambda one: one.invoke_ns)


def judged(history: Sequence[Operation], model: str, initial: Any = None) -> Verdict:
    """The verdict of `splitbrain check` on a history in memory."""
    return foreign.judge(columns_of(history), model, _options(initial))


def judged_as_files(history: Sequence[Operation], model: str, initial: Any, folder: Path) -> list[Verdict]:
    """The verdicts on a history that was written as JSON and as EDN, and read again."""
    verdicts = []
    for lines in (json_lines, edn_lines):
        (folder / "history").write_text("\n".join(lines(history)))
        verdicts.append(foreign.judge(read_history(folder / "history").history, model, _options(initial)))
    return verdicts


def _options(initial: Any) -> foreign.Options:
    return foreign.Options() if initial is None else foreign.Options(initial=initial)


def kinds_named(checker: str, judge: Callable[[], Verdict]) -> set[str]:
    """The anomalies that a checker declares, and the kinds that would make its verdict invalid in `judge`."""
    row = CHECKERS[checker]
    module = sys.modules[row.function.__module__]
    with mock.patch.object(module, "verdict_of", wraps=anomalies.verdict_of, create=True) as called:
        judge()
    given = [set(call.args[0]) - set(call.kwargs.get("harmless", ())) for call in called.call_args_list]
    return set(row.finds).union(*given)
