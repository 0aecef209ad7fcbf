"""The harms that are doubles: messages or events that had their effect more than once."""

from collections.abc import Iterator

from msgspec.structs import replace

from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.harms.measure.severity import is_about_as_many, worst_first
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Harm

# By the name of each metric that counts doubles, what it counts. A metric's `harm` is a kind and an item.
_ITEMS = {name: metric.harm[1] for name, metric in METRICS.items() if metric.harm and metric.harm[0] == "doubled"}


def with_doubles(summary: Summary, calm: Summary | None = None) -> Summary:
    """A summary with a harm for each metric that counts doubles. It is unchanged if it has its doubles already.

    They are among the usual harms if the run had no fault, or if the calm run has about as many.
    """
    impact = summary.impact
    if impact is None or any(harm.kind == "doubled" for harm in (*impact.harms, *impact.usual_harms)):
        return summary
    usual_counts = {harm.item: harm.count for harm in _doubles(calm)} if calm else {}
    for harm in _doubles(summary):
        usual_count = usual_counts.get(harm.item)
        if impact.disturbed_from_ms is None or (usual_count and is_about_as_many(harm.count, usual_count)):
            impact = replace(impact, usual_harms=worst_first((*impact.usual_harms, harm)))
        else:
            impact = replace(impact, harms=worst_first((*impact.harms, harm)))
    return summary if impact is summary.impact else replace(summary, impact=impact)


def _doubles(summary: Summary) -> Iterator[Harm]:
    for name, item in _ITEMS.items():
        if count := int(summary.metrics.get(name, 0)):
            yield Harm(
                kind="doubled", users=(), share=None, length_ms=None, spans_ms=(), cause=None, count=count, item=item
            )
