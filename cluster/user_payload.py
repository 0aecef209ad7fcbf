"""A pickled value for another process, with the import path and the user's files that its classes need."""

import pickle
import sys
from typing import Any, NamedTuple

from splitbrain.cluster.user_class import Source, load_sent_source, local_copies, local_path
from splitbrain.cluster.user_modules import add_sent_modules


class Payload(NamedTuple):
    """The result of `pack` in `ray_fabric/payload.py`, for `unpack` in another process."""

    search_path: tuple[str, ...]
    own: tuple[Source, ...]
    content: bytes
    beside: dict[str, Source] = {}  # modules that those files have imported from their folders
    copies: dict[str, str] = {}  # `local_copies`, for a process on the same machine
    sent: Any = None  # for a process on another machine: a `Sent` of `ray_fabric/payload.py`


def unpack(parcel: Payload) -> Any:
    """Unpickle the value; the sender's import path is appended to this process's."""
    local_copies.clear()
    local_copies.update(parcel.copies)
    sys.path.extend(folder for folder in map(local_path, parcel.search_path) if folder not in sys.path)
    add_sent_modules(parcel.beside)
    for source in parcel.own:
        load_sent_source(source)
    return pickle.loads(parcel.content)
