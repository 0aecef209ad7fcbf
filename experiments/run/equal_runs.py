"""Simulates each distinct run once. A plan whose run the store has already gets a copy of that run.

Plans wait for the others of their batch if they may come to the same run: those that differ only in their labels, and
those with a fault on the leader (see `leader_places.py`).
"""

import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError, Summary, create
from splitbrain.experiments.results.store.folder import summary_of_copy
from splitbrain.experiments.results.store.groups import sweep_of
from splitbrain.experiments.results.store.index import Entry, entries, run_key
from splitbrain.experiments.results.store.origin import sources_hash, versions
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.leader_places import leader_at_fault, with_leader_named

if TYPE_CHECKING:
    from splitbrain.experiments.run.batch import Batch, Ended


def once_each(batch: Batch, run: Callable[[Mapping[int, int]], Iterator[Ended]]) -> Iterator[Ended]:
    """Give each plan of a batch a run, by copying an equal run where there is one.

    Args:
        run: makes runs. It gets their plans' indexes, each with the time since 1970 at which the run counts as created.
    """
    keys = {index: key_of(plan) for index, plan in enumerate(batch.plans) if _may_be_copied(plan)}
    planned, known, now_ns = set(keys.values()), _KnownRuns(batch), time.time_ns()
    left = {index: now_ns + index for index in range(len(batch.plans))}  # so a group lists in the order of its plans
    for may_wait in (True, False):
        to_run: dict[int, int] = {}
        begun: set[str] = set()
        for index, queued_ns in list(left.items()):
            plan, key = batch.plans[index], keys.get(index)
            if key is None:
                to_run[index] = left.pop(index)
            elif copied := known.copy_for(plan, key, queued_ns):
                del left[index]
                yield index, copied
            elif not (
                may_wait and (key in begun or planned.intersection(map(key_of, with_leader_named(plan).values())))
            ):
                to_run[index] = left.pop(index)
                begun.add(key)
        if not to_run:
            continue
        for index, ended in run(to_run):
            if index in keys and isinstance(ended, Finished):
                known.add(keys[index], ended.path)
            yield index, ended


def repeats(plans: Sequence[Plan], stored: Iterable[Entry]) -> bool:
    """Whether running the plans would give these stored runs again."""
    return all(map(_may_be_copied, plans)) and {entry.key for entry in stored} <= set(map(key_of, plans))


def _may_be_copied(plan: Plan) -> bool:
    return plan.fabric == SIMULATOR and not has_user_code(plan) and is_repeatable(plan)


def key_of(plan: Plan) -> str:
    """The `key` that a run of the plan would have in the index."""
    return run_key(msgspec.json.encode(plan), sources_hash(), versions())


class _KnownRuns:
    """The runs that a batch may copy: those that its store had, and its own."""

    def __init__(self, batch: Batch) -> None:
        self._batch = batch
        self._paths: defaultdict[str, list[Path]] = defaultdict(list)
        self._own: set[Path] = set()
        for entry in entries(batch.store):
            # A single run may have been stepped by a program, which can change its servers.
            if entry.group_size > 1 or sweep_of(entry.group):
                self._paths[entry.key].append(batch.store / entry.folder)

    def add(self, key: str, path: Path) -> None:
        """Note a run that the batch has made."""
        self._paths[key].append(path)
        self._own.add(path)

    def copy_for(self, plan: Plan, key: str, queued_ns: int) -> Finished | None:
        """A new run of the batch's group, with the results of an equal run; None if there is no intact one."""
        batch = self._batch
        for equal in self._equal_to(plan, key):
            with (
                suppress(StoreError),  # it is damaged or was removed; a full disk is reported by the run in its place
                create(
                    batch.store,
                    plan,
                    group=batch.group,
                    source=batch.source,
                    group_size=batch.total,
                    queued_ns=queued_ns,
                    copy_of=equal,
                ) as folder,
            ):
                summary = summary_of_copy(equal, plan, folder.origin, folder.path)
                is_reused = equal.path not in self._own
                return Finished(path=folder.path, plan=plan, summary=summary, recording=None, is_reused=is_reused)
        return None

    def _equal_to(self, plan: Plan, key: str) -> Iterator[StoredRun]:
        yield from self._with_key(key)
        named = {server: key_of(its_plan) for server, its_plan in with_leader_named(plan).items()}
        # Until the fault these runs are all the same, so any of them shows who leads.
        any_run = next((run for its_key in named.values() for run in self._with_key(its_key)), None)
        if any_run is not None and (leader := leader_at_fault(plan, any_run)) is not None and leader in named:
            yield from self._with_key(named[leader])

    def _with_key(self, key: str) -> Iterator[StoredRun]:
        for path in reversed(self._paths.get(key, [])):
            try:
                run = open_run(path)
            except StoreError:
                continue
            if run.summary is not None and _is_final(run.summary):
                yield run


def _is_final(summary: Summary) -> bool:
    """Whether another attempt would give the same. A check that has reached a limit may end on a less busy machine."""
    return (
        summary.state == "complete"
        and not summary.too_small
        and not any(
            verdict.valid == "unknown" and (verdict.checked or "undecided" in verdict.evidence)
            for verdict in summary.verdicts.values()
        )
    )
