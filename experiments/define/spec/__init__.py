"""Reads and validates an experiment file, from its text to a `Spec`. Start with load.py, then models.py.

document   parses YAML into a tree with line numbers
overrides  merges one tree into another
points     applies variants, --set and the matrix, in this order
products   pastes the settings of the product that `like` names
models     the file's keys, with their defaults
fields     turns unit markers into readers of values
checks     finds errors that involve several parts of the file
messages   the wording of errors

`experiments/define/plan/unfold.py` turns a `Spec` into plans. `load_spec` is imported on first use, because some
commands report errors without reading a file.
"""

from typing import TYPE_CHECKING, Any

from splitbrain.experiments.define.spec.problem import InvalidFile, Problem

if TYPE_CHECKING:
    from splitbrain.experiments.define.spec.load import Point, Spec, load_spec

__all__ = ["InvalidFile", "Point", "Problem", "Spec", "load_spec"]


def __getattr__(name: str) -> Any:
    """Import a name from `load` on first use."""
    if name not in __all__:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from splitbrain.experiments.define.spec import load

    return getattr(load, name)
