"""Packs a value for an actor's process, with the import path and the user's files that its classes need.

Ray sends its workers the driver's working folder only; user-defined actors may come from anywhere on the
driver's `sys.path`, or from a file that the experiment names.
"""

import sys
from typing import Any

from ray import cloudpickle

from splitbrain.cluster.user_class import loaded_sources
from splitbrain.cluster.user_modules import imported_beside
from splitbrain.cluster.user_payload import Payload as Payload
from splitbrain.cluster.user_payload import unpack as unpack


def pack(value: Any) -> Payload:
    """Pickle a value; its classes are pickled by reference."""
    return Payload(tuple(sys.path), loaded_sources(), cloudpickle.dumps(value), imported_beside())
