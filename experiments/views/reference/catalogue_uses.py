"""Finds the experiments of the catalogue that use a name, which `explain` offers as examples."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from splitbrain.experiments.define.spec.catalogue import CATALOG, names_of_experiments, path_of
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.messages import LIKE
from splitbrain.experiments.views.reference.anomalies import ANOMALIES


def shown_by(name: str) -> Iterator[str]:
    """The catalogue files that use a name as a key, checker, mutant or metric.

    For an anomaly, the files that use its most specific checker count too.
    """
    wanted = {name, *ANOMALIES[name].checkers[:1]} if name in ANOMALIES else {name}
    return (path_of(file) for file in names_of_experiments() if _uses(CATALOG / f"{file}.yaml", wanted))


def _uses(path: Path, wanted: set[str]) -> bool:
    """Whether one of these words is a key of the file or occurs in its values; comments don't count."""
    text = path.read_text(encoding="utf-8")
    if wanted == {LIKE}:  # descriptions have the plain word
        return f"{LIKE}: " in text
    return any(word in text for word in wanted) and not wanted.isdisjoint(_words(read_tree(path).plain()))


def _words(value: Any) -> set[str]:
    """All keys of a file, and the words in its texts."""
    if isinstance(value, dict):
        return set(map(str, value)).union(*map(_words, value.values()))
    if isinstance(value, list):
        return set().union(*map(_words, value))
    return set(str(value).replace(":", " ").replace(".", " ").split())
