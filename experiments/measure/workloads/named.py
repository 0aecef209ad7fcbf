"""Looks up the workload that a file or a plan names: an entry of WORKLOADS, or a user-defined class."""

from splitbrain.actors.workload import Workload
from splitbrain.cluster.user_class import load_subclass
from splitbrain.experiments.measure.workloads import WORKLOADS


def workload_named(name: str) -> type[Workload]:
    """The class of a workload. Raises KeyError, or NoSuchClass for a `file.py:ClassName` that is not a workload."""
    return load_workload(name) if ":" in name else WORKLOADS[name]


def load_workload(place: str) -> type[Workload]:
    """Load the user-defined workload at `path/to/file.py:ClassName`. Raises NoSuchClass."""
    return load_subclass(place, Workload)
