"""Measures work by the lines of Python that run, which is exact whatever else the machine does."""

import sys
from collections import Counter
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Any


def lines_run(work: Callable[[], object]) -> Counter[str]:
    """How many lines each function ran, named by its file and its name. A line in a loop counts each time."""
    counts: Counter[CodeType] = Counter()

    def trace(frame: FrameType, event: str, _: Any) -> Any:
        if event == "line":
            counts[frame.f_code] += 1
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(before)
    named: Counter[str] = Counter()
    for code, count in counts.items():
        named[f"{code.co_filename}: {code.co_qualname}"] += count
    return named


def grown(small: Counter[str], large: Counter[str], *, times: float, least: int) -> dict[str, tuple[int, int]]:
    """The functions that ran at least `least` lines in the large case, and over `times` as many as in the small one."""
    return {name: (small[name], count) for name, count in large.items() if count >= max(least, times * small[name])}
