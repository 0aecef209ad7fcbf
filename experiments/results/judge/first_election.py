"""Finds the expectations that a run fails only because its metrics include the first election."""

import math
from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from splitbrain.actors.errors import is_answered
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.metrics.sample import MS, SECOND
from splitbrain.experiments.measure.recording import Recording


def warm_up_notes(unmet: Sequence[str], run: Recording, metrics: Mapping[str, float | None]) -> Iterator[str]:
    """A note for each unmet line that holds when the run is measured again, with a warm-up past that election."""
    lines = [line for line in map(expect.parse, unmet) if line.references and not expects_failure(line)]
    elected_ms = metrics.get("first_leader_ms")
    if not lines or not elected_ms or (warm_up_ns := _warm_up_ns(run, round(elected_ms * MS))) is None:
        return
    later = measure(replace(run, warm_up_ns=warm_up_ns))
    for line in lines:
        if expect.judge(line, later, {})[0] is True:
            yield f"`{line.text}` holds without the first election: set `warm_up: {duration_text(warm_up_ns)}`"


def _warm_up_ns(run: Recording, elected_ns: int) -> int | None:
    """The next whole second after the election and an answer, or the time of the first fault if that is sooner.

    None if the run's warm-up covers the election already, or if a longer one would hide a fault.
    """
    if elected_ns <= run.warm_up_ns:
        return None
    answers_ns = (operation.return_ns or 0 for operation in run.history if is_answered(operation))
    started_ns = min((answer_ns for answer_ns in answers_ns if answer_ns >= elected_ns), default=run.duration_ns)
    warm_up_ns = min([round(math.ceil(started_ns / SECOND) * SECOND), *(fault.injected_ns for fault in run.faults)])
    return warm_up_ns if started_ns <= warm_up_ns < run.duration_ns else None
