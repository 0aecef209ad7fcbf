"""`splitbrain bench why`: how often the diagnosis finds the cause of a latency spike.

It runs an experiment with a hidden cause drawn by seed, its variant `calm` without one, and other experiments with one
fault (`why_faults.py`). The name of the injected step is the correct answer; the diagnosis sees only the run.
"""

import tempfile
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec

from splitbrain.benchmarks.why_faults import HELD_OUT, SCORES, File, Score, plan_of, score
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.tools.debug.diagnosis.why import Diagnosis, why
from splitbrain.experiments.tools.learn.claims.traced import hidden_cause

FILE = CATALOG / "latency-spike.yaml"
SPIKES, CALM = 100, 10  # runs of each kind
FAULTS = 112  # runs of other files: two for each file and fault
FIRST = 560_001  # the first seed


def figures(progress: Callable[[object], None], *, small: bool = False) -> dict[str, float]:
    """How many causes were found, how many `calm` runs got no cause, and the scores on the other experiments."""
    spikes, calm, faults = (1, 1, 1) if small else (SPIKES, CALM, FAULTS)
    correct = {"spike": 0, "calm": 0}
    for plan in plans(FIRST, spikes=spikes, calm=calm):
        hidden, diagnosis = hidden_cause(plan), diagnosed(plan)
        correct[plan.variant or ""] += diagnosis.cause == hidden
        progress(
            f"seed {plan.seed}: {hidden}, {'found' if diagnosis.cause == hidden else f'taken for {diagnosis.cause}'}"
        )
    scores = scored(HELD_OUT, range(FIRST, FIRST + faults), progress)
    return {
        "spikes": spikes,
        "causes_found": correct["spike"],
        "calm_runs": calm,
        "calm_runs_without_a_cause": correct["calm"],
        "faults": faults,
        **{f"faults_{name}": scores[name] for name in SCORES},
    }


def scored(files: Sequence[File], seeds: Iterable[int], progress: Callable[[object], None]) -> Counter[Score]:
    """The scores of the diagnoses of one run for each seed."""
    scores = Counter[Score]()
    for seed in seeds:
        with stored_run(plan_of(files, seed)) as stored:
            diagnosis = why(stored)
            scores[judged := score(stored, diagnosis)] += 1
            progress(f"seed {seed}: {stored.plan.experiment}, {diagnosis.cause}: {judged}")
    return scores


def plans(first: int, *, spikes: int, calm: int) -> Sequence[Plan]:
    """Runs of the experiment with seeds from `first` on."""
    spec = load_spec(FILE, {"repeat": str(max(spikes, calm)), "seed": str(first)})
    wanted = {"spike": spikes, "calm": calm}
    return [plan for plan in unfold(spec, fabric="sim") if plan.seed - first < wanted[plan.variant or ""]]


def diagnosed(plan: Plan) -> Diagnosis:
    """Run a plan, and diagnose why its p99 rose."""
    with stored_run(plan) as stored:
        return why(stored)


@contextmanager
def stored_run(plan: Plan) -> Iterator[StoredRun]:
    """Run a plan in a store that is deleted afterwards."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-why-") as folder:
        execute(msgspec.structs.replace(plan, claims=()), Path(folder), group="why", watch=lambda _: None)
        yield find_run(Path(folder), "@last")
