"""Runs without a final phase, like those that earlier releases stored: checkers must go by their ordinary reads."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.metrics import measure, storable
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory


class Found(NamedTuple):
    """What the checkers and the metrics say of a run."""

    verdicts: dict[str, Verdict]
    metrics: dict[str, float]


def found_without_final_reads(document: Mapping[str, Any]) -> Found:
    plan = replace(plan_of(document), final=None)
    recording = run_in_memory(plan, controller_of(plan)).recording
    return Found(verdicts_of(plan.check, recording), storable(measure(recording)))
