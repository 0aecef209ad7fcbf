"""A value to send to an actor's process, with the import path and the user's files that its classes need.

Ray sends its workers the driver's working folder only; user-defined actors may come from anywhere on the
driver's `sys.path`, or from a file that the experiment names.
"""

import sys
from typing import Any, NamedTuple

from ray import cloudpickle

from splitbrain.cluster.user_class import Source, load_sent_source, loaded_sources
from splitbrain.cluster.user_modules import add_sent_modules, imported_beside


class Payload(NamedTuple):
    """The result of `pack`, for `unpack` in another process."""

    search_path: tuple[str, ...]
    own: tuple[Source, ...]
    content: bytes
    beside: dict[str, Source] = {}  # modules that those files have imported from their folders


def pack(value: Any) -> Payload:
    """Pickle a value; its classes are pickled by reference."""
    return Payload(tuple(sys.path), loaded_sources(), cloudpickle.dumps(value), imported_beside())


def unpack(parcel: Payload) -> Any:
    """Unpickle the value; the sender's import path is appended to this process's."""
    sys.path.extend(folder for folder in parcel.search_path if folder not in sys.path)
    add_sent_modules(parcel.beside)
    for source in parcel.own:
        load_sent_source(source)
    return cloudpickle.loads(parcel.content)
