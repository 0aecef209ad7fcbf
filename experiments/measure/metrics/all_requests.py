"""The percentiles of all requests, in which a failed one is slower than any response. Upper limits need them."""

from collections.abc import Mapping
from math import inf
from typing import TYPE_CHECKING

from splitbrain.experiments.measure.metric_name import OF_ALL_REQUESTS
from splitbrain.experiments.measure.metrics.operations import PER_MILLE, PER_MILLE_IN_PHASES, failed, scheduled
from splitbrain.experiments.measure.metrics.sample import Sample, in_ms
from splitbrain.experiments.measure.metrics.users import with_omitted_requests
from splitbrain.experiments.measure.percentiles import weighted_percentile

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.measure.users.requests import Requests


def percentiles_of_all(sample: Sample, label: str) -> dict[str, float]:
    """The percentiles of a sample's requests, with their number as `operations`; none if they are those of the answers.

    A percentile is missing if it falls on a failed request. If a closed loop has omitted requests, they count too, and
    `failed` says how many of all have failed. There is a mean if none has.
    """
    per_milles = PER_MILLE_IN_PHASES if sample.phase else PER_MILLE
    if (requests := with_omitted_requests(sample)) is not None:
        values = _of_table(requests, per_milles)
    elif unanswered := failed(sample):
        values = _of_history(sample, per_milles, unanswered)
    else:
        return {}
    labels = ",".join(filter(None, (label, OF_ALL_REQUESTS)))
    return {f"{name}[{labels}]": value for name, value in values.items() if value is not None and value < inf}


def _of_history(sample: Sample, per_milles: Mapping[str, int], unanswered: int) -> dict[str, float | None]:
    values: dict[str, float | None] = {"operations": scheduled(sample)}
    for name, per_mille in per_milles.items():
        values[name] = in_ms(sample.counted.latency_ns(per_mille, unanswered=unanswered))
    return values


def _of_table(requests: Requests, per_milles: Mapping[str, int]) -> dict[str, float | None]:
    values: dict[str, float | None] = {
        "operations": int(requests.sizes.sum()),
        "failed": int(requests.sizes[~requests.answered].sum()),
    }
    waits_ms = requests.waits_ms
    values["latency_mean_ms"] = float(waits_ms @ requests.sizes / requests.sizes.sum())
    for name, per_mille in per_milles.items():
        values[name] = weighted_percentile(waits_ms, requests.sizes, per_mille)
    return values
