"""Loads a user-defined fault from a file: `fault: path/to/file.py:ClassName`."""

from splitbrain.chaos.fault import Fault
from splitbrain.cluster.user_class import NoSuchClass, load_subclass

USER_TRAITS = ("delays_work", "loses_requests", "repeats_messages", "loses_saved_data")
"""The traits that a user-defined fault can declare. Checkers assume the worst about all others."""


def load(place: str) -> type[Fault]:
    """The fault at `path/to/file.py:ClassName`. Raises NoSuchClass."""
    kind = load_subclass(place, Fault)
    for trait in USER_TRAITS:
        if not isinstance(getattr(kind, trait), bool):
            raise NoSuchClass(f"{place}: write `{trait} = True` or `{trait} = False`, without a type annotation")
    return kind
