"""Finds the stored runs of a sweep, also if an earlier version wrote their plans with fewer settings."""

from collections.abc import Container, Iterator, Sequence
from functools import cached_property
from hashlib import blake2b
from itertools import count
from operator import attrgetter
from pathlib import Path

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan, encode
from splitbrain.experiments.define.plan.all_settings import with_all_settings
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.define.plan.user_classes import user_class_paths
from splitbrain.experiments.results.store import StoredRun, StoreError, open_run
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.groups import sweep_of
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.other_releases import release_of, this_release
from splitbrain.experiments.text.decoding import decode_json


class PlanIndex:
    """The plans of a sweep, by the run that they describe."""

    def __init__(self, plans: Sequence[Plan]) -> None:
        self._plans = plans

    @cached_property
    def _indexes(self) -> dict[bytes, int]:
        """A run stores the clock that it used in place of `auto`."""
        return {_identity(with_clock(plan, "virtual")): index for index, plan in enumerate(self._plans)}

    @cached_property
    def _classes(self) -> set[str]:
        return {path for plan in self._plans for path in user_class_paths(plan)}

    def index_of(self, run: StoredRun) -> int | None:
        """The index of a run's plan, if the sweep has it. This loads no class that only the run names."""
        if not self._classes.issuperset(user_class_paths(run.plan)):
            return None
        return self._indexes.get(_identity(Plan(**msgspec.structs.asdict(run.plan))))

    def complete_runs(self, group: str, store: Path) -> dict[int, StoredRun]:
        """The runs of a group that need not be made again, by their plan's index. Raises StoreError."""
        stored = (open_run(store / entry.folder) for entry in entries(store) if entry.group == group)
        return {index: run for run in stored if run.state == "complete" and (index := self.index_of(run)) is not None}

    def began_before_upgrade(self, folders: Sequence[Path]) -> bool:
        """Whether all these runs are the sweep's, and another version made some. Raises StoreError.

        Runs of this version under another name belong to another grid that shares some points.
        """
        is_earlier, release = False, this_release()
        for run in map(open_run, folders):
            if (index := self.index_of(run)) is None:
                return False
            is_earlier = is_earlier or release_of(run) != release or not _is_written_as(run, self._plans[index])
        return is_earlier


def _identity(plan: Plan) -> bytes:
    """Without the texts that change no run, and that a release may reword: the description and scenarios' titles."""
    scenario = plan.scenario and replace(plan.scenario, title="", left_out=())
    bare = replace(with_all_settings(plan), description="", scenario=scenario)
    return msgspec.json.encode(bare, order="deterministic")


def _is_written_as(run: StoredRun, plan: Plan) -> bool:
    written = decode_json((run.path / PLAN).read_bytes(), dict)
    return written == decode_json(encode(plan), dict) | {"origin": written["origin"]}


def repetitions(name: str, taken: Container[str]) -> list[str]:
    """The names that a sweep gets each time it runs anew: those that are taken, and then the first free one."""
    names = [name]
    while names[-1] in taken:
        names.append(f"s{blake2b(names[-1].encode(), digest_size=4).hexdigest()}")
    return names


def next_group(name: str, taken: Container[str]) -> str:
    """The id of a new group of a sweep that has had one."""
    return next(group for number in count(2) if (group := f"{name}-{number}") not in taken)


def similar_sweeps(plans: Sequence[Plan], store: Path) -> Iterator[tuple[str, int, list[Path]]]:
    """Name, defaults and complete runs of each readable sweep with this experiment and size, the latest first."""
    folders: dict[str, list[Path]] = {}
    for entry in sorted(entries(store), key=attrgetter("created_ns"), reverse=True):
        is_similar = (entry.experiment, entry.group_size) == (plans[0].experiment, len(plans))
        if is_similar and entry.state == "complete" and (name := sweep_of(entry.group)):
            folders.setdefault(name, []).append(store / entry.folder)
    for name, of_sweep in folders.items():
        try:
            yield name, open_run(of_sweep[0]).plan.revision, of_sweep
        except StoreError:
            continue
