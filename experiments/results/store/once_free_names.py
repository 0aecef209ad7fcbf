"""Names of built-in metrics that earlier releases let users' own metrics take. Such a run keeps its own values."""

from splitbrain.experiments.measure.metric_name import OF_ALL_REQUESTS
from splitbrain.experiments.measure.metrics import METRICS, measure_with_reasons, storable
from splitbrain.experiments.measure.metrics.operations import P95
from splitbrain.experiments.measure.metrics.own import name_errors, own_outcomes
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.metrics.users import DOWNTIME, IS_BOUND
from splitbrain.experiments.measure.recording import Recording

ONCE_FREE_NAMES = (
    *("downtime_ms", "downtime_is_bound", "no_answers_ms", "outage_is_bound", "refused_share"),
    *("latency_p95_ms", "delivery_max_ms", "writes_overwritten", "orders_lost", "records_lost"),
    *("writes_lagging", "items_lagging", "messages_lagging", "orders_lagging", "events_lagging"),
)


def measure_stored(recording: Recording) -> tuple[dict[str, float], dict[str, str]]:
    """The metrics of a stored run that have a value, and the reasons of the others. No name is an error here."""
    values, reasons = measure_with_reasons(recording)
    own = own_outcomes(recording)
    for key in name_errors(own, METRICS):
        del reasons[key]
    if DOWNTIME.name in own:
        values[IS_BOUND.name] = None
    for name in own.keys() & ONCE_FREE_NAMES:
        outcome = own[name]
        values[name] = None if isinstance(outcome, NoValue) else outcome
        reasons.pop(name, None)
    if P95 in own:  # a limit on it must judge the user's value
        values[f"{P95}[{OF_ALL_REQUESTS}]"] = values[P95]
    return storable(values), reasons
