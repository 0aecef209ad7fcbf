"""Overlaps runs on the Ray of one machine, and repeats alone those that this may have spoiled.

A run in real time mostly waits, so several fit on a core.
"""

from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Protocol, TypeAlias

from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.fabric import Progress, runs_in_memory
from splitbrain.cluster.idle_cores import idle_cores
from splitbrain.cluster.models.hosts import pack_hosts
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.results.harms.severity import is_grave
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.lag import is_unmet_by_lag, lost_throughput_to_lag
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.side_by_side import Machines, side_by_side

Outcome: TypeAlias = Finished | Exception

RUNS_PER_CORE = 2
HOSTS_PER_CORE = 12  # two runs of five servers and their clients
LEAST_IDLE_CORES = 0.5  # for a repetition; with less, other programs would make it late too
IDLE_SAMPLES, SAMPLE_S = 4, 0.5  # several, since the hosts of the last run may still be exiting


class RepeatableRun(Protocol):
    """A `side_by_side.Run` that also takes `replaces`, as `execute` does."""

    def __call__(
        self, plan: Plan, watch: Callable[[Progress], None], machines: Machines, /, *, replaces: Path | None = None
    ) -> Outcome: ...


def most_at_once(plans: Sequence[Plan]) -> int:
    """How many runs like the largest of these the machine has cores and memory for; at least one."""
    most = RUNS_PER_CORE * cores()
    for plan in plans:
        topology = topology_of(to_run(plan))
        hosts = len(pack_hosts(topology, plan.cluster.density))
        most = min(most, HOSTS_PER_CORE * cores() // hosts, runs_in_memory(hosts, len(topology.regions)))
    return max(1, most)


def is_spoiled(summary: Summary) -> bool:
    """Whether the machine's lag has changed a run's result. A failed check, a loss or a double is never due to it."""
    if summary.state != "complete" or summary.impact is None:
        return False
    has_failed_check = any(verdict.valid is False for verdict in summary.verdicts.values())
    if has_failed_check or any(map(is_grave, (*summary.impact.harms, *summary.impact.usual_harms))):
        return False
    if summary.too_small or summary.was_late or lost_throughput_to_lag(summary):
        return True
    return any(is_unmet_by_lag(summary, line) for line in summary.expect)


def _has_room_for_repetition() -> bool:
    """Whether other programs leave enough of the machine idle. Call it while no run is in progress."""
    for _ in range(IDLE_SAMPLES):
        idle = idle_cores(SAMPLE_S)
        if idle is None or idle >= LEAST_IDLE_CORES:
            return True
    return False


def overlapped(
    runs: Iterable[tuple[Plan, RepeatableRun]],
    *,
    most: int,
    address: str | None,
    watch: Callable[[int, Progress], None],
    is_last: Callable[[Outcome], bool],
) -> Iterator[tuple[int, Outcome]]:
    """As `side_by_side`. Spoiled runs come last: their repetitions, or they themselves if the machine is busy.

    Args:
        is_last: whether the caller stops after an outcome. The spoiled runs then come before it, as they are.
    """
    overlap = _Overlap(most, address, watch)
    try:
        with closing(overlap.outcomes(runs)) as outcomes:
            for index, outcome in outcomes:
                if is_last(outcome):
                    yield from overlap.take_spoiled()
                yield index, outcome
    except KeyboardInterrupt:
        yield from overlap.take_spoiled()
        raise


class _Overlap:
    """The runs of one batch. Their number at a time is halved whenever half of them are spoiled."""

    def __init__(self, most: int, address: str | None, watch: Callable[[int, Progress], None]) -> None:
        self._limit = most
        self._address, self._watch = address, watch
        self._started: list[tuple[Plan, RepeatableRun]] = []
        self._limits: list[int] = []  # under which each of those started
        self._spoiled: dict[int, Finished] = {}
        self._recent: list[bool] = []  # whether each run was spoiled that has ended under the present limit

    def outcomes(self, runs: Iterable[tuple[Plan, RepeatableRun]]) -> Generator[tuple[int, Outcome]]:
        ends = side_by_side(
            self._noted(runs), address=self._address, most=self._limit, limit=lambda: self._limit, watch=self._watch
        )
        with closing(ends):
            for index, outcome in ends:
                if not self._holds_back(index, outcome):
                    yield index, outcome
        for index in sorted(self._spoiled):
            if _has_room_for_repetition():
                plan, run = self._started[index]
                yield index, run(plan, partial(self._watch, index), None, replaces=self._spoiled.pop(index).path)
            else:
                yield index, self._spoiled.pop(index)

    def take_spoiled(self) -> list[tuple[int, Outcome]]:
        """The runs that wait for their repetition, which then does not happen."""
        spoiled, self._spoiled = self._spoiled, {}
        return list(spoiled.items())

    def _noted(self, runs: Iterable[tuple[Plan, RepeatableRun]]) -> Iterator[tuple[Plan, RepeatableRun]]:
        for run in runs:
            self._started.append(run)
            self._limits.append(self._limit)
            yield run

    def _holds_back(self, index: int, outcome: Outcome) -> bool:
        """Keep a run for its repetition if it needs one, and adapt the limit."""
        if isinstance(outcome, Exception) or self._limits[index] == 1:
            return False
        if is_spoiled(outcome.summary):
            self._spoiled[index] = outcome
        if self._limits[index] == self._limit:
            self._recent.append(index in self._spoiled)
            if sum(self._recent) >= max(2, len(self._recent) / 2):
                self._limit //= 2
                self._recent.clear()
        return index in self._spoiled
