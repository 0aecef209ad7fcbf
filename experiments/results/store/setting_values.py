"""Reads the value in a condition such as `system.raft.pre_vote != yes` as `--set` does, and says what is wrong with it.

A run's settings are texts, and a condition compares with those. A value that no run has is either one that the setting
can have, or a mistake that makes `=` select no run and `!=` all.
"""

import re
from collections.abc import Collection
from typing import Any, NamedTuple

from splitbrain.cluster.models.latency import profile_names
from splitbrain.experiments.define.plan.setting_texts import LATENCY, UNSET
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.amounts import amount_of, size_order
from splitbrain.experiments.define.spec.file_model import FileModel
from splitbrain.experiments.define.spec.kinds import Mistake
from splitbrain.experiments.define.spec.messages import not_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.text.near_words import did_you_mean, there_are

SUMMARIES = ("workload", "final", "cluster.regions")  # their texts only sum up what a file has
WITH_FILES = ("cluster.capacity", LATENCY)  # reading their values may open a file, which no filter should


class Reading(NamedTuple):
    """What `--set` makes of a value."""

    settings: Any  # plain values, which are equal for two spellings of one value
    problem: str  # empty if it is valid


def why_impossible(path: str, wanted: str, values: Collection[str]) -> str:
    """Why no run can be equal to a value, with the remedy; empty if one could.

    Args:
        values: the setting's texts in the runs. None of them is equal to `wanted`.
    """
    if path == LATENCY and re.fullmatch(r"[\w-]+", wanted) and wanted not in profile_names():
        return f"there is no latency profile {wanted!r}; {did_you_mean(wanted, profile_names())}"
    reading = _read(path, wanted)
    if reading is None:
        return _why_unlike(wanted, values)
    if not reading.problem:
        same = [value for value in values if reading in _readings(path, value)]
        return f"runs have {wanted} as {same[0]}; write that" if same else ""
    if any(other and not other.problem for other in _readings(path, wanted)):
        return ""
    if "," in wanted and not wanted.startswith(("[", "{")):
        return f"{reading.problem}; for several values, join comparisons by OR"
    return reading.problem


def _readings(path: str, text: str) -> list[Reading | None]:
    """All that a run's text may stand for. It has lists without brackets, and words for null and the empty list."""
    spellings = {UNSET: ("null",), "none": ("null", "[]")}.get(text, (f"[{text}]",))
    return [_read(path, spelling) for spelling in (text, *spellings)]


def _read(path: str, text: str) -> Reading | None:
    """None if the model of a file does not know the path, as with the settings of a user's class."""
    keys = tuple(0 if key.isdecimal() else key for key in path.split("."))
    is_kind_of_workload = keys[0] == "workload" and len(keys) == 2
    if path in SUMMARIES or path.startswith(WITH_FILES) or is_kind_of_workload:
        return None
    try:
        value = overrides.value_of(path, text).plain()
    except InvalidFile as error:
        return Reading(None, error.problems[0].message)
    file = value  # an experiment file that has only this setting
    for key in reversed(keys):
        file = {key: file} if isinstance(key, str) else [file]
    mistakes: list[Mistake] = []
    model = file_model().read(file, (), mistakes)
    problems = []
    for mistake in mistakes:
        is_in_value = mistake.path[: len(keys)] == keys
        is_on_path = mistake.path == keys[: len(mistake.path)]
        is_unknown_key = bool(mistake.known)
        if is_on_path and (is_unknown_key or not is_in_value):
            return None
        # The rest of the file is missing, and so are the required settings of a system that is only named.
        if is_in_value and (mistake.path == keys or is_unknown_key or isinstance(value, dict | list)):
            problems.append(mistake.message)
    return Reading(_plain(model), problems[0] if problems else "")


def _plain(value: Any) -> Any:
    if isinstance(value, FileModel):
        value = {name: getattr(value, name) for name in value.model_fields_set}
    if isinstance(value, dict):
        return {key: _plain(inner) for key, inner in value.items()}
    return list(map(_plain, value)) if isinstance(value, list) else value


def _why_unlike(wanted: str, values: Collection[str]) -> str:
    """For a setting of unknown type: why a value is of another kind than all that the runs have; else empty."""
    if wanted in (UNSET, "none", "true", "false") or not values:
        return ""
    if set(values) <= {"true", "false"}:
        return not_of(bool, wanted)
    if all(map(amount_of, values)) and not amount_of(wanted):
        return f"{wanted!r} is not an amount; {there_are(sorted(values, key=size_order))}"
    return ""
