"""All settings of a plan as texts, by the paths with which views name them and filters select them."""

from collections import Counter
from collections.abc import Sequence
from typing import Any

from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.plan import Plan, plain_text

FAULTS = "faults"  # the path of the kinds of faults in a schedule
UNSET = "default"
IDENTITY = ("experiment", "variant", "fabric", "seed")  # parameters that are no settings


def setting_texts(plan: Plan) -> dict[str, str]:
    """All settings of a plan, defaults included. `faults`, `workload` and `final` say which parts it has."""
    settings = {}
    for path, value in flat_parameters_of(plan).items():
        if path not in IDENTITY and not path.startswith("cluster.regions."):
            settings[path] = setting_text(value)
    kinds = dict.fromkeys(step.fault for step in every_step(plan.chaos) if step.fault)
    settings[FAULTS] = "+".join(kinds) or "none"
    settings["cluster.regions"] = _regions_text(plan.cluster.regions)
    settings["workload"] = "+".join(workload.called for workload in plan.workloads) or "none"
    settings["final"] = plain_text(plan.final is not None)
    return settings


def setting_text(value: Any) -> str:
    """The text of one parameter."""
    if value is None:
        return UNSET
    if isinstance(value, list | tuple | dict):
        return ",".join(map(plain_text, value)) or "none"
    return plain_text(value)


def _regions_text(regions: Sequence[str]) -> str:
    """`eu:2,us:1`. Equal shares need no numbers, since `cluster.nodes` has their sum."""
    counts = Counter(regions)
    if len(set(counts.values())) == 1:
        return ",".join(counts)
    return ",".join(f"{region}:{count}" for region, count in counts.items())
