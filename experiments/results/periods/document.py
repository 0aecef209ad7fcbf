"""The periods of a run as plain values, for the key `periods` of the JSON."""

from collections.abc import Iterable
from typing import Any

from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.intervals import Step
from splitbrain.experiments.results.periods.reader import RunReader
from splitbrain.experiments.results.periods.run import RunPeriod
from splitbrain.experiments.results.store.timeline import UserGroup

PERCENTS = {"p50_ms": 50, "p90_ms": 90, "p99_ms": 99, "max_ms": 100}


def period_records(run: Run) -> list[dict[str, Any]]:
    """A record for each period, in the order of their first beginnings; none if the run's history can't be read."""
    counted = RunReader(()).read(run)
    if counted is None:
        return []
    records = []
    for steps, spans in counted.spans_by_steps().items():
        period = RunPeriod(counted, spans)
        record = {
            "spans_ms": [list(span.in_ms) for span in spans],
            "in_force": _step_records(steps.in_force),
            "begun": _step_records(steps.begun),
            "healed": _step_records(steps.healed),
            "is_approximate": counted.is_approximate,
            "users": [_group_record(period, group) for group in counted.users],
        }
        records.append(record)
    return records


def _step_records(steps: Iterable[Step]) -> list[dict[str, str]]:
    return [{"key": key, "name": name} for key, name in sorted({(step.key, step.name) for step in steps})]


def _group_record(period: RunPeriod, group: UserGroup) -> dict[str, Any]:
    requests = period.of([group], period.requests)
    answers = requests.answers
    record: dict[str, Any] = {
        **group._asdict(),
        "due": int(requests.due.sum()),
        "failed": int(requests.failed.sum()),
        "refused": int(requests.refused.sum()),
        "stale": int(requests.stale.sum()),
        "unanswered_ms": sum(piece.length_ns for piece in period.pieces if piece.group == group) / 1e6,
    }
    for key, percent in PERCENTS.items():
        record[key] = answers.wait_ns(percent) / 1e6 if len(answers.due) else None
    return record
