"""The built-in experiments, by name."""

import os
from pathlib import Path

from splitbrain.experiments.short_path import near

CATALOG = Path(__file__).resolve().parents[1] / "catalog"


def experiment_file(named: Path) -> Path:
    """The file that a path means: `first` may stand for first.yaml in this folder, or for one of the catalogue."""
    if named.name != str(named) or os.path.exists(named):
        return named
    name = f"{named}.yaml"
    return next((path for path in (Path(name), CATALOG / name) if os.path.isfile(path)), named)


def built_in_hint(missing: Path) -> str:
    """The end of an error about a file that does not exist, if a built-in experiment has its name; else empty."""
    if os.path.lexists(missing) or missing.stem not in names_of_experiments():
        return ""
    return f"; for the built-in experiment write only its name: {missing.stem}"


def names_of_experiments() -> list[str]:
    """The names of the built-in experiments."""
    return [path.stem for path in sorted(CATALOG.glob("*.yaml"))]


def path_of(experiment: str) -> str:
    """A file of the catalogue as it can be typed: from the current folder if that is shorter."""
    return near(CATALOG / f"{experiment}.yaml")
