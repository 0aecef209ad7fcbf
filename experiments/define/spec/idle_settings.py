"""Finds settings that a file sets but that have no effect in any of its runs. The rules are in `setting_needs`."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import repeat
from typing import Any, NamedTuple

from msgspec.structs import asdict

from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.zones import zones_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec import setting_needs
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.file_model import FileModel, Unreadable
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import MAX_NODES, ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    chosen,
    model_of,
    part_of_service,
    placed_in_regions,
    systems_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.products import Like, origin_of
from splitbrain.experiments.define.spec.setting_needs import NEEDS, RETRY, Need, Possible


class Part(NamedTuple):
    """A system or a workload of a file, with the preconditions of its settings."""

    path: Path
    model: FileModel  # its settings as written in the file
    settings: Settings
    needs: Mapping[str, Need]
    regions: tuple[str, ...] = ()  # of its servers


def idle_settings(files: Iterable[ExperimentFile], likes: Sequence[Iterable[Like]] = ()) -> dict[Path, str]:
    """Path -> a warning, for each setting that has no effect in any of the valid `files` that set it.

    Args:
        likes: those of each file. What a product has set gets no warning, since the user can't leave it out.
    """
    lacking: dict[Path, Need] = {}
    used: set[Path] = set()
    for file, own_likes in zip(files, likes or repeat(()), strict=False):
        for path, need, possible in _given_with_needs(file):
            if need.is_met(possible):
                used.add(path)
            elif not origin_of(path, own_likes):
                lacking[path] = need
    idle = {path: need for path, need in lacking.items() if path not in used}
    outermost = (path for path in idle if path[:-1] not in idle)
    return {path: f"it has no effect here; it needs {idle[path].text}" for path in outermost}


def is_idle(file: ExperimentFile, path: Path) -> bool:
    """Whether a setting of a system or a workload has no effect in any run of a valid file."""
    for part in _parts(file):
        if path[: len(part.path)] == part.path:
            inside = [str(key) for key in path[len(part.path) :]]
            keys = (".".join(inside[:length]) for length in range(1, len(inside) + 1))
            possible = _possible(file, part, ())
            return any(not part.needs[key].is_met(possible) for key in keys if key in part.needs)
    return False


def _given_with_needs(file: ExperimentFile) -> Iterator[tuple[Path, Need, Possible]]:
    """The settings that a file sets and that have a precondition, except those that it sets to off."""
    for part in _parts(file):
        given = [*_given(part.model), *(pair for model in _varied(file, part) for pair in _given(model))]
        keys = dict.fromkeys(key for key, value in given if key in part.needs and value)
        possible = _possible(file, part, given) if keys else {}
        yield from (((*part.path, *key.split(".")), part.needs[key], possible) for key in keys)


def _parts(file: ExperimentFile) -> Iterator[Part]:
    """The built-in systems and workloads. A user-defined class, even a mutant, may read any setting."""
    for (service, system), regions in zip(systems_of(file).items(), placed_in_regions(file).values(), strict=True):
        if ":" not in system.name + (getattr(system.settings, "mutant", None) or ""):
            _, choice = part_of_service(file, service)
            needs = RETRY | NEEDS.get(system.name, {})
            yield Part(system.path, model_of(choice, system.name), system.settings, needs, regions)
    for index, workload in enumerate(workloads_of(file)):
        if ":" not in workload.name:
            choice = file.workload[index] if isinstance(file.workload, list) else file.workload
            yield Part(workload.path, model_of(choice, workload.name), workload.settings, RETRY)


def _given(model: FileModel, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """The keys and values that are written in a part of a file. The value of a mapping is the set of its keys."""
    for name in sorted(model.model_fields_set):
        key, value = prefix + file_key(name), getattr(model, name)
        yield key, value.model_fields_set if isinstance(value, FileModel) else value
        if isinstance(value, FileModel):
            yield from _given(value, f"{key}.")


def _values(settings: Settings, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """All keys and values of settings, nested ones too."""
    for name, value in asdict(settings).items():
        key = prefix + file_key(name)
        yield from _values(value, f"{key}.") if isinstance(value, Settings) else [(key, value)]


def _varied(file: ExperimentFile, part: Part) -> Iterator[FileModel]:
    """This part's settings for each value under `hunt.vary`. Invalid values are skipped: a hunt reports them."""
    for path, values in file.hunt.vary.items():
        for value in values:
            for key in reversed(path.split(".")):
                value = {key: value}
            for step in map(str, part.path):
                key = "raft" if step == "multi-raft" and part.path[0] == "services" and "raft" in path else step
                value = value.get(step, value.get(key)) if isinstance(value, dict) else None
            try:
                yield from [settings_model(type(part.settings)).model_validate(value)] if value else ()
            except Unreadable:
                continue


def _possible(file: ExperimentFile, part: Part, given: Iterable[tuple[str, Any]]) -> Possible:
    """The values that the settings of a part may have in some run of this file, or of a hunt with it."""
    possible: dict[str, list[Any]] = defaultdict(list)
    steps = [step for _, step in every_step(schedule_of(file))]
    changes = [model_of(step, "configure") for step in steps if "configure" in chosen(step, FAULTS)]
    outside = [entry for entry in file.hunt.outside if isinstance(entry, dict)]
    for key, value in (*_values(part.settings), *given):
        possible[key].append(value)
    for change in (*(entry.model_dump() for entry in changes), *(entry.get("configure") for entry in outside)):
        if isinstance(change, dict) and isinstance(change.get("to"), int):
            possible[str(change.get("setting"))].append(change["to"])
    varied = [path.split(".") for path in file.hunt.vary]
    varies_placement = any({"nodes", "regions"} & {*path} or len(path) < len(part.path) for path in varied)
    more = [MAX_NODES] if varies_placement else []
    possible[setting_needs.SERVERS] = [len(part.regions), *more]
    possible[setting_needs.REGIONS] = [len(set(part.regions)), *more]
    possible[setting_needs.ZONES] = [len(set(zones_of(part.regions))), *more]
    named = [*(name for step in steps for name in chosen(step, FAULTS)), *(key for entry in outside for key in entry)]
    is_unknown = "fault" in named or any(step.fault for step in steps) or any(path[0] == "chaos" for path in varied)
    possible[setting_needs.FAULTS] = list(FAULTS) if is_unknown else named
    possible[setting_needs.DELETES] = [_may_delete(file) or any(path[0] == "workload" for path in varied)]
    return possible


def _may_delete(file: ExperimentFile) -> bool:
    """Whether a system may get deletes: from a workload's `mix`, from a user's workload, or from another service."""
    mixes = (getattr(load.settings, "mix", None) if ":" not in load.name else None for load in workloads_of(file))
    return len(systems_of(file)) > 1 or any(not isinstance(mix, dict) or mix.get("delete") for mix in mixes)
