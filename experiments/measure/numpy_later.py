"""numpy, imported at its first use: `from splitbrain.experiments.measure import numpy_later as np`.

Every command that reads a file imports checkers, but few run them. Importing numpy would cost each 0.15 s.
"""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from numpy import *  # noqa: F403


def __getattr__(name: str) -> Any:
    """Import numpy, and cache the requested attribute in this module."""
    if name.startswith("__"):  # such as `__path__`, with which this module would pass for numpy's package
        raise AttributeError(name)
    import numpy

    attribute = globals()[name] = getattr(numpy, name)
    return attribute
