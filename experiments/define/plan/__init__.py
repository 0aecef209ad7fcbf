"""Plans. A plan describes one run of an experiment, with every default filled in.

Read `plan.py` first: it defines `Plan`. `unfold.py` turns an experiment file into plans, and `actors.py` turns a plan
into servers and clients.
"""

from splitbrain.chaos.schedule import Steady, Step
from splitbrain.cluster.settings import ClusterSettings
from splitbrain.experiments.define.plan.plan import (
    ClaimPlan,
    PartPlan,
    Plan,
    ServicePlan,
    WorkloadPlan,
    decode,
    encode,
    matrix_label,
    plain_text,
    point_name,
)

__all__ = [
    "ClaimPlan",
    "ClusterSettings",
    "PartPlan",
    "Plan",
    "ServicePlan",
    "Steady",
    "Step",
    "WorkloadPlan",
    "decode",
    "encode",
    "matrix_label",
    "plain_text",
    "point_name",
]
