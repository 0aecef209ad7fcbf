"""The name of a metric with its labels. Files and summaries have it as text: `latency_p99_ms[region=eu,op=read]`."""

from collections.abc import Collection
from functools import lru_cache
from typing import NamedTuple

ANSWERED = "answered"
OF_ANSWERS = (ANSWERED, "true")
"""With this label, a limit on a latency covers only the answers. The metric is stored without it."""
OF_ALL_REQUESTS = f"{ANSWERED}=any"
"""The last label of the values by which a limit on a percentile is judged. No view shows them."""


class MetricName(NamedTuple):
    """A metric and its labels, in the order in which they are written."""

    metric: str
    labels: tuple[tuple[str, str], ...] = ()

    @staticmethod
    @lru_cache(maxsize=16_384)  # all runs of a group have the same names
    def parse(text: str) -> MetricName:
        """The inverse of `str`. It validates nothing: `expect.reference` does that for what users write."""
        metric, _, rest = text.partition("[")
        parts = (part.partition("=") for part in rest.removesuffix("]").split(",") if part)
        return MetricName(metric, tuple((label, value) for label, _, value in parts))

    def get(self, label: str) -> str | None:
        """The value of a label; None if the name lacks it."""
        return dict(self.labels).get(label)

    def with_labels(self, **labels: str | None) -> MetricName:
        """The name with these labels replaced or appended, and without those that are None."""
        merged = {**dict(self.labels), **labels}
        return self._replace(labels=tuple((label, value) for label, value in merged.items() if value is not None))

    def __str__(self) -> str:
        labels = ",".join(f"{label}={value}" for label, value in self.labels)
        return f"{self.metric}[{labels}]" if labels else self.metric


def same_metric(text: str, names: Collection[str]) -> str | None:
    """The one of some metrics' names that a text means, whatever the order of its labels; None if there is none."""
    if text in names:
        return text
    wanted = MetricName.parse(text.replace(", ", ","))
    for name in map(MetricName.parse, names):
        if name.metric == wanted.metric and set(name.labels) == set(wanted.labels) - {OF_ANSWERS}:
            return str(name)
    return None


def is_shown(name: str) -> bool:
    """Whether screens and hints may name a stored metric."""
    return not name.endswith(f"{OF_ALL_REQUESTS}]")
