"""Mixes: named fault schedules, one YAML file each in chaos/mixes, with steps as under a file's `chaos`."""

from functools import cache
from pathlib import Path
from typing import Any

from splitbrain import chaos
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.schedule import mix_model
from splitbrain.experiments.text.near_words import did_you_mean

FOLDER = Path(chaos.__file__).with_name("mixes")


def names() -> list[str]:
    """The names of all mixes."""
    return sorted(path.stem for path in FOLDER.glob("*.yaml"))


@cache
def plain_steps(name: str) -> tuple[dict[str, Any], ...]:
    """The steps of a mix as plain mappings. Raises LookupError for an unknown name."""
    load(name)
    return tuple(read_tree(FOLDER / f"{name}.yaml").plain()["steps"])


@cache
def load(name: str) -> tuple[Any, ...]:
    """The parsed steps of a mix. Raises LookupError for an unknown name."""
    path = FOLDER / f"{name}.yaml"
    if name not in names():
        raise LookupError(f"there is no mix {name!r}; {did_you_mean(name, names())}")
    return tuple(mix_model().model_validate(read_tree(path).plain()).steps)  # type: ignore[attr-defined]
