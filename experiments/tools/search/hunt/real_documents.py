"""Runs documents of real servers. A failing run can't be repeated, so it stays in the store; others don't."""

from collections.abc import Callable, Collection, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

from splitbrain.cluster.fabric import Progress
from splitbrain.cluster.processes import logs
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.internal.servers_up import cause_in
from splitbrain.experiments.measure.checkers.own.errors import check_errors, metric_errors, stop_search
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.results.judge.log_search import LogSearch
from splitbrain.experiments.results.judge.untested import gaps_of
from splitbrain.experiments.results.store.removal import remove
from splitbrain.experiments.run.execute import Finished, execute, new_group
from splitbrain.experiments.run.side_by_side import Machines, side_by_side
from splitbrain.experiments.run.trial import lines_met, plan_of_drawn, why_unmet
from splitbrain.experiments.tools.search.counterexample.finding import yaml_of
from splitbrain.experiments.tools.search.hunt.attempt import FABRIC, Attempt


class RealDocuments:
    """Runs drawn documents on Ray; `most` is as in `side_by_side`, and `folders` as in `run_plan`."""

    def __init__(self, store: Path, address: str | None, most: int | None, *, folders: Collection[Path] = ()) -> None:
        self._store, self._address, self._most, self._folders = store, address, most, folders

    def rerun(self, document: dict[str, Any], times: int) -> Iterator[Attempt]:
        """Run a document several times. Raises KeyboardInterrupt."""
        runs = [(plan_of_drawn(document), partial(self._try, document=document)) for _ in range(times)]
        with closing(side_by_side(runs, address=self._address, most=self._most)) as attempts:
            yield from (attempt for _, attempt in attempts)

    def _try(
        self,
        plan: Plan,
        watch: Callable[[Progress], None],
        machines: Machines,
        *,
        document: dict[str, Any],
        unseen: tuple[str, ...] = (),
    ) -> Attempt:
        source = yaml_of(document).encode()
        finished = execute(
            plan,
            self._store,
            group=new_group(),
            watch=watch,
            source=source,
            folders=self._folders,
            address=self._address,
            machines=machines,
        )
        if finished.summary.interrupted:
            remove(finished.path)
            raise KeyboardInterrupt
        attempt = _attempt_of(finished, unseen)
        if not (attempt.violated or attempt.lost):
            remove(finished.path)
        return attempt


def _attempt_of(finished: Finished, unseen: tuple[str, ...]) -> Attempt:
    """A run as the result of its seed. If its servers did not start, it is lost: no schedule has caused that."""
    plan, summary, recording = finished.plan, finished.summary, finished.recording
    if summary.failed is not None or recording is None:
        return Attempt(seed=plan.seed, violated={}, lost=summary.failed or "nothing was recorded", cause=FABRIC)
    if summary.verdicts["servers-up"].valid is False and not (recording.faults or recording.history):
        return Attempt(seed=plan.seed, violated={}, lost=summary.verdicts["servers-up"].reason)
    stop_search(check_errors(summary.verdicts) | metric_errors(summary.no_value), f"in run {summary.run}")
    violated, search = _violated(plan, finished), LogSearch(unseen)
    search.add_files(finished.path / logs.FOLDER, recording.topology)
    return Attempt(
        seed=plan.seed,
        violated=violated,
        faults=len(recording.faults),
        met=lines_met(search, recording, {}),
        wall_s=summary.wall_s,
        gaps=gaps_of(plan, recording),
        unknown={
            name: summary.verdicts[name].reason for name in plan.check if summary.verdicts[name].valid == "unknown"
        },
        decided=tuple(name for name, verdict in summary.verdicts.items() if verdict.valid != "unknown"),
        run=str(finished.path) if violated else "",
        cause=cause_in(summary.verdicts["servers-up"].violations),
    )


def _violated(plan: Plan, finished: Finished) -> dict[str, str]:
    """Checker or line of `expect` -> reason. An unknown verdict is not a violation."""
    verdicts, named = finished.summary.verdicts, named_checkers(plan)
    invalid = {name: one.reason for name, one in verdicts.items() if one.valid is False and name not in named}
    unmet = (line for line in finished.summary.expect if line.holds is False)
    return invalid | {line.text: f"{line.text}: {why_unmet(line)}" for line in unmet}
