"""Makes garbage collection rare: a run creates millions of objects, and few of them are in reference cycles."""

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count

COLLECT_AFTER = 50_000
"""New objects between collections. With Python's default, the collector takes a large part of a short run's time."""

SELDOM = (COLLECT_AFTER, 20, 100)
"""The collector's thresholds."""


def collect_seldom() -> None:
    """Freeze the existing objects, such as modules, tables and models, and raise the collector's thresholds."""
    gc.freeze()
    gc.set_threshold(*SELDOM)


def collect_last_run() -> None:
    """Free a short run's nodes while they are in the processor's cache; the next run then reuses that memory."""
    gc.collect(1)


def collect_last_order() -> None:
    """The same for an order, which nothing may refer to any more. What survives is left to `collect_last_run`."""
    gc.collect(0)


def release_last_run() -> None:
    """Free a long run's nodes, which are in reference cycles, and give their memory back to the system.

    Python's cache of attribute lookups keeps a few hundred short strings alive, and each of them a megabyte around it.
    """
    gc.collect()
    sys._clear_internal_caches()


_is_own_process = False


def own_process() -> None:
    """Declare that splitbrain owns this process: it is the command or a worker, not a caller of the library."""
    global _is_own_process
    _is_own_process = True


def collect_cycles() -> None:
    """Free all unreachable objects that are not frozen. Does nothing before `own_process`."""
    if _is_own_process:
        gc.collect()


def collect_and_freeze() -> None:
    """Free all unreachable objects and freeze the others, so that later collections are short. As `collect_cycles`."""
    if _is_own_process:
        gc.unfreeze()
        gc.collect()
        gc.freeze()


THAW_EVERY = 64  # runs; a frozen object that has become garbage in a cycle stays until then
_times = count()  # counts the calls of `collect_between_runs`


def collect_between_runs() -> None:
    """Free the last run's nodes, and freeze what is left, so that the next collection does not walk all modules."""
    times = next(_times)
    if times % THAW_EVERY == THAW_EVERY - 1:
        gc.unfreeze()
    if times:
        gc.collect()
    gc.freeze()


@contextmanager
def seldom_collected() -> Iterator[None]:
    """`collect_seldom` for the length of a `with` block. Does nothing if it is already in effect.

    It also does nothing before `own_process`: a program that calls the library decides what is frozen.
    """
    before = gc.get_threshold()
    if before[0] == COLLECT_AFTER or not _is_own_process:
        yield
        return
    collect_between_runs()
    gc.set_threshold(*SELDOM)
    try:
        yield
    finally:
        gc.set_threshold(*before)
