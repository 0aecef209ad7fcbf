"""The labels that identify a run in other tools."""

from splitbrain.experiments.define.plan import Plan, matrix_label
from splitbrain.experiments.define.plan.parameters import system_names
from splitbrain.experiments.results.store import Origin


def point_label(plan: Plan) -> str:
    """The value of the label `matrix`."""
    return matrix_label(plan.matrix).replace('"', "'")  # Grafana does not escape a variable's double quotes


def about(plan: Plan, origin: Origin) -> dict[str, str]:
    """The labels of a run; all have a value, since Prometheus drops empty ones."""
    point = point_label(plan)
    return {
        "run": origin.run,
        "group": origin.group,
        "experiment": plan.experiment,
        "variant": plan.variant or "none",
        **({"matrix": point} if point else {}),
        "fabric": plan.fabric,
        "system": system_names(plan),
        "seed": str(plan.seed),
    }
