"""A scenario's key `choose`, which sets `routing.choose` in all workloads, whatever their kinds."""

from collections.abc import Iterator

from splitbrain.actors.routing import routing_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.overrides import SETTINGS
from splitbrain.experiments.define.spec.parts import workloads_of
from splitbrain.experiments.measure.workloads import WORKLOADS

CHOOSE = "choose"


def choice_paths(design: ExperimentFile) -> Iterator[str]:
    """The dotted path of that setting in each workload that has a routing."""
    for workload in workloads_of(design):
        if routing_of(workload.settings):
            settings = workload.path if workload.path[-1] in WORKLOADS else (*workload.path, SETTINGS)
            yield ".".join(map(str, (*settings, "routing", CHOOSE)))
