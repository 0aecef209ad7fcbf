"""Loads a user-defined fault from a file: `fault: path/to/file.py:ClassName`."""

from splitbrain.chaos.fault import Fault
from splitbrain.cluster.user_class import load_subclass


def load(place: str) -> type[Fault]:
    """The fault at `path/to/file.py:ClassName`. Raises NoSuchClass."""
    return load_subclass(place, Fault)
