"""The progress of a run on standard error: live on a terminal, else a line every few seconds."""

import os
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from functools import partial
from types import TracebackType
from typing import TYPE_CHECKING

from rich.console import Console
from rich.live import Live
from rich.text import Text

from splitbrain.cluster.fabric import Progress
from splitbrain.cluster.fabric_table import FABRIC_TABLE, RAY
from splitbrain.cluster.forks import HarmlessThread
from splitbrain.cluster.ray_job import cluster_address
from splitbrain.experiments.cli.live_view import LiveView, format_number, leader_words
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import has_fault_variants, scenario_of
from splitbrain.experiments.run.watched_director import ClusterSnapshot
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.plurals import rough_time

if TYPE_CHECKING:
    from splitbrain.experiments.views.exporters.scrape import Endpoint

SECOND = 1_000_000_000
MOST_FAULTS = 3  # in a line; more are counted
REDRAW_S = 0.1
COUNT_EVERY_S = 1.0  # while a run in real time starts, and during analysis
PAUSE_PER_DRAW = 30  # after a redraw, wait this many times as long as it took
LINE_EVERY_S = 5.0  # when the output is not a terminal
ESTIMATE_AFTER_S = 2.0  # the pace of a shorter time says little


def has_screen(console: Console, environment: Mapping[str, str] = os.environ) -> bool:
    """Whether the console supports redrawing, and the user has not set NO_COLOR."""
    return console.is_terminal and not console.is_dumb_terminal and not environment.get("NO_COLOR")


class ProgressDisplay:
    """Shows the progress of one command's runs. A fabric may call it at any rate."""

    def __init__(
        self,
        console: Console,
        titles: Sequence[str],
        *,
        plans: Sequence[Plan] = (),
        order: Sequence[int] = (),
        screen: bool = False,
        quiet: bool = False,
        endpoint: Endpoint | None = None,
        address: str | None = None,
    ) -> None:
        """
        Args:
            plans: the runs' plans, from which the live view takes the next fault.
            order: the runs' indexes in the order of their starts; by default that of the titles.
            screen: draw on the terminal, instead of printing lines.
            quiet: print nothing.
            endpoint: serves the metrics of the run that is shown. `Batch.export` has those of all runs.
            address: of the Ray cluster that the runs join.
        """
        self._console = console
        self._titles = titles
        self._plans = plans
        self._turns = {index: turn for turn, index in enumerate(order or range(len(titles)))}
        self._has_scenarios = any(map(scenario_of, plans)) or has_fault_variants(plans)
        self._quiet = quiet
        self._first_stage = "starting" if cluster_address(address) in (None, "local") else "connecting to"
        self._endpoint = endpoint
        self._live = Live(console=console, auto_refresh=False, transient=True) if screen and not quiet else None
        self._view: tuple[int, LiveView] | None = None
        self._size = console.size
        self._finished: set[int] = set()  # indexes of the finished runs
        self._next_s = time.monotonic() + (0.0 if self._live else LINE_EVERY_S)
        self._mark = (0, 0)  # time and operation count at the start of the current rate window
        self._rate = 0.0
        self._stopwatch: _Stopwatch | None = None
        self._left = TimeLeft(list(map(_length_ns, plans)), time.monotonic())
        self._running: set[int] = set()  # indexes of the runs that report
        self._lock = threading.Lock()  # runs that overlap report from their own threads

    def __call__(self, place: int, progress: Progress) -> None:
        """Record the progress of the run with this index. Of runs that overlap, the first is shown."""
        with self._lock:
            self._running.add(place)
            if not (progress.boot or progress.is_over):
                self._left.advance(place, time.monotonic(), progress.now_ns + progress.overtime_ns)
            if place == min(self._running, key=self._turns.__getitem__):
                self._update(place, progress)
            if progress.is_over:
                self._running.remove(place)
                self._finished.add(place)  # even if it is to be repeated

    def _update(self, place: int, progress: Progress) -> None:
        """Redraw if a redraw is due."""
        if progress.boot and self._stopwatch is not None:
            self._stopwatch.stage = progress.boot
            return
        self._stop_counting()
        if progress.is_over:
            self._stopwatch = _Stopwatch("analysing", partial(self._show, place))
            return
        self._measure(progress)
        if self._endpoint is not None and isinstance(progress.told, ClusterSnapshot):
            self._endpoint.show(progress.told.metrics)
        if self._live is not None:
            self._draw(self._live, place, progress)
        else:
            self._show(place, line_of(progress, self._rate) + self._left.suffix)

    @contextmanager
    def counting(self, stage: str) -> Iterator[None]:
        """In place of entering the display: show the first title with a stage, and the seconds that it has taken."""
        with self._live or nullcontext():
            self._stopwatch = _Stopwatch(stage, partial(self._show, 0))
            try:
                yield
            finally:
                self._stop_counting()

    def _show(self, index: int, line: str) -> None:
        """Draw one line, or without a screen print it if one is due."""
        if self._live is not None:
            self._live.update(Text(f"{self._titles[index]}  {line}"), refresh=True)
        elif not self._quiet and time.monotonic() >= self._next_s:
            self._next_s = time.monotonic() + LINE_EVERY_S
            self._console.print(f"{self._titles[index]}  {line}", soft_wrap=True)

    def say(self, place: int, line: str, *, is_reused: bool = False) -> None:
        """Print a permanent line for a finished run, and reset the rate for the next one.

        Scenarios are many runs, whose table follows, so their lines are only shown as progress.
        """
        with self._lock:
            self._running.discard(place)
            self._say(place, line, is_reused=is_reused)

    def _say(self, place: int, line: str, *, is_reused: bool) -> None:
        self._stop_counting()
        if is_reused:
            self._left.skip(place)
        else:
            self._left.advance(place, time.monotonic())
        line += self._left.suffix
        if self._has_scenarios:
            self._show(place, line)
        elif not self._quiet:
            self._console.print(f"{self._titles[place]}  {line}", soft_wrap=True)
        self._mark, self._rate = (0, 0), 0.0
        self._finished.add(place)
        self._starting()

    def _starting(self) -> None:
        """Show which run comes next. In real time it takes a while until it reports, so the seconds are counted."""
        index = next((index for index in self._turns if index not in self._finished), None)
        if index is None or self._running:
            return
        if self._live is not None:
            self._show(index, f"starting{self._left.suffix}")
        if self._plans and (fabric := FABRIC_TABLE[self._plans[index].fabric]).is_real_time:
            self._stopwatch = _Stopwatch(f"{self._first_stage} {fabric.title}", partial(self._show, index))

    def _stop_counting(self) -> None:
        if self._stopwatch is not None:
            self._stopwatch.stop()
            self._stopwatch = None

    def _draw(self, live: Live, index: int, progress: Progress) -> None:
        if progress.boot:
            self._show(index, progress.boot)
            return
        if self._view is None or self._view[0] != index:
            plan = self._plans[index] if self._plans else None
            self._view = (index, LiveView(self._titles[index], plan))
        self._view[1].update(progress, self._left.suffix)
        began_s = time.monotonic()
        if began_s < self._next_s:
            return
        if self._console.size != self._size:  # after a resize the old lines are at unknown positions
            self._size = self._console.size
            self._console.clear()
        live.update(self._view[1], refresh=True)
        now_s = time.monotonic()
        self._next_s = now_s + max(REDRAW_S, PAUSE_PER_DRAW * (now_s - began_s))

    def _measure(self, progress: Progress) -> None:
        """Update the rate: operations per second of run time, over the last second or more."""
        began_ns, answered = self._mark
        passed_ns = progress.now_ns - began_ns
        if passed_ns >= SECOND or (began_ns == 0 and passed_ns > 0):
            self._rate = (progress.answered - answered) * SECOND / passed_ns
        if passed_ns >= SECOND:
            self._mark = (progress.now_ns, progress.answered)

    def __enter__(self) -> ProgressDisplay:
        if self._live:
            self._live.start()
        self._starting()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self._stop_counting()
        if self._live:
            self._live.stop()


def _length_ns(plan: Plan) -> int:
    """The time that a run reports. The simulator hardly spends any on the final wait."""
    if plan.final is not None and plan.fabric == RAY:
        return plan.duration_ns + plan.final.wait_ns
    return plan.duration_ns


class TimeLeft:
    """Estimates the time that runs still take, from the pace at which their emulated time has passed.

    If runs report before they end, the pace counts from the first report, which leaves out Ray's start.
    """

    def __init__(self, durations_ns: Sequence[int], now_s: float) -> None:
        self._durations_ns = dict(enumerate(durations_ns))
        self._left_ns = dict(self._durations_ns)
        self._began_s, self._has_report = now_s, False
        self._taken_s, self._passed_ns = 0.0, 0
        self._is_finishing = False  # a run is past its duration: in its drain or final phase, of unknown length

    def advance(self, index: int, now_s: float, reached_ns: int | None = None) -> None:
        """Record how far a run has come by a time of the wall clock; None for its end."""
        left_ns = 0 if reached_ns is None else max(0, self._durations_ns.get(index, 0) - reached_ns)
        if reached_ns is not None and not self._has_report:
            self._began_s = now_s
        else:
            self._passed_ns += max(0, self._left_ns.get(index, 0) - left_ns)
        self._left_ns[index], self._taken_s = left_ns, now_s - self._began_s
        self._has_report = True
        self._is_finishing = reached_ns is not None and index in self._durations_ns and not left_ns

    def skip(self, index: int) -> None:
        """Leave out a run that took no time."""
        self._left_ns[index] = 0

    @property
    def suffix(self) -> str:
        """The end of a line of progress; empty if the pace is not known yet, or nothing is left."""
        if self._is_finishing:
            return "  finishing"
        left_ns = sum(self._left_ns.values())
        if self._taken_s < ESTIMATE_AFTER_S or not (self._passed_ns and left_ns):
            return ""
        return f"  about {rough_time(self._taken_s * left_ns / self._passed_ns)} left"


class _Stopwatch:
    """Shows a stage with the seconds that have passed. It has a thread, since the stage blocks the main one."""

    def __init__(self, stage: str, show: Callable[[str], None]) -> None:
        self.stage = stage
        self._stopped = threading.Event()
        self._thread = HarmlessThread(target=self._count, args=(show,), daemon=True)
        self._thread.start()

    def _count(self, show: Callable[[str], None]) -> None:
        began_s = time.monotonic()
        while not self._stopped.wait(COUNT_EVERY_S):
            show(f"{self.stage}, {time.monotonic() - began_s:.0f} s")

    def stop(self) -> None:
        """Stop it. Nothing is shown after this."""
        self._stopped.set()
        self._thread.join()


def line_of(progress: Progress, rate: float) -> str:
    """Format progress as one line."""
    if progress.boot:
        return progress.boot
    parts = [
        f"{progress.now_ns / SECOND:.1f} s of {progress.duration_ns / SECOND:g} s",
        f"{rate:,.0f} ops/s",
        *filter(None, [leader_words(progress)]),
    ]
    if progress.p50_ns is not None and progress.p99_ns is not None:
        parts.append(f"p50 {format_number(progress.p50_ns / 1e6)} ms  p99 {format_number(progress.p99_ns / 1e6)} ms")
    if progress.failed:
        parts.append(f"{progress.failed:,} unanswered")
    if progress.faults:
        parts.append("faults: " + "; ".join(map(short_lists, progress.faults[:MOST_FAULTS])))
    if more := progress.faults[MOST_FAULTS:]:
        parts.append(f"and {len(more):,} more")
    return "  ".join(parts)
