"""How often the cause of a spike is found: hidden causes drawn by seed, and runs without any.

The names of the steps in the experiment are the right answers. The diagnosis gets the run alone.
"""

import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from splitbrain.experiments.claims.traced import hidden_cause
from splitbrain.experiments.diagnosis.why import Diagnosis, why
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.unfold import unfold
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.spec import load_spec
from splitbrain.experiments.spec.catalogue import CATALOG
from splitbrain.experiments.store import find_run

FILE = CATALOG / "latency-spike.yaml"
SPIKES, CALM = 100, 10  # runs of each kind
FIRST = 20_001  # the first seed


def figures(progress: Callable[[object], None]) -> dict[str, float]:
    """How many causes were found, and for how many calm runs none was reported."""
    right = {"spike": 0, "calm": 0}
    for plan in plans(FIRST, spikes=SPIKES, calm=CALM):
        hidden, found = hidden_cause(plan), diagnosed(plan)
        right[plan.variant or ""] += found.cause == hidden
        progress(f"seed {plan.seed}: {hidden}, {'found' if found.cause == hidden else f'taken for {found.cause}'}")
    return {
        "spikes": SPIKES,
        "causes_found": right["spike"],
        "calm_runs": CALM,
        "calm_runs_without_a_cause": right["calm"],
    }


def plans(first: int, *, spikes: int, calm: int) -> Sequence[Plan]:
    """Runs of the experiment with seeds from `first` on."""
    spec = load_spec(FILE, {"repeat": str(max(spikes, calm)), "seed": str(first)})
    wanted = {"spike": spikes, "calm": calm}
    return [plan for plan in unfold(spec, fabric="sim") if plan.seed - first < wanted[plan.variant or ""]]


def diagnosed(plan: Plan) -> Diagnosis:
    """Run a plan, and ask why its p99 rose."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-why-") as folder:
        execute(msgspec.structs.replace(plan, claims=()), Path(folder), group="why", watch=lambda _: None)
        return why(find_run(Path(folder), "@last"))
