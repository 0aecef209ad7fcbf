"""The user's own metrics: functions of a run, and the counters and gauges of nodes. A name's end gives the unit."""

from collections.abc import Container, Iterable
from typing import Any

from splitbrain.experiments.measure.checkers.own.errors import METRIC_ERROR
from splitbrain.experiments.measure.metrics.own_names import MetricNames
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Outcome
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.meters import Meter, meters_of

UNITS: dict[str, Any] = {"_ops_s": "ops/s", "_ms": "ms", "_s": "s", "_share": "share", "_bytes": "bytes"}
NOT_STORED = "the run has stored none, and computing it executes Python files that it names; add --trust"


def own_metric(name: str) -> Metric:
    """The definition of an own metric, as far as its name tells it."""
    unit: Any = next((unit for end, unit in UNITS.items() if name.endswith(end)), "count")
    return Metric(name, unit, "a metric of your own", lambda _: None, of_run=True)


def own_outcomes(recording: Recording, only: Container[str] | None = None) -> dict[str, Outcome]:
    """The own metrics of a run. Of its functions `only` these are called, and none if the run is not trusted."""
    timed = recording if recording.final is None else before_final_wait(recording)
    outcomes = {name: _value(meter, recording.warm_up_ns) for name, meter in meters_of(timed).items()}
    functions = (name for name in recording.own.metrics if only is None or name in only)
    return outcomes | {name: _of_function(name, recording) for name in functions}


def name_errors(own: Iterable[str], built_in: Iterable[str]) -> dict[str, NoValue]:
    """An error for each own metric whose name collides. Validation can't see a name that the code computes.

    The keys are no names of metrics, so that an error hides no value.
    """
    names = MetricNames(built_in)
    errors = {name: names.take(name, "metric") for name in own}
    return {f"your metric {name}": NoValue(f"{METRIC_ERROR}: {error}") for name, error in errors.items() if error}


def _value(meter: Meter, warm_up_ns: int) -> Outcome:
    value = meter.value(warm_up_ns)
    return int(value) if value is not None and float(value).is_integer() else value


def _of_function(name: str, recording: Recording) -> Outcome:
    from splitbrain.experiments.measure.checkers.own.functions import own_value  # imported here: few runs have any

    is_trusted = recording.stored_verdicts is None
    value = own_value(name, recording) if is_trusted else recording.own.stored.get(name, NOT_STORED)
    return NoValue(value) if isinstance(value, str) else value
