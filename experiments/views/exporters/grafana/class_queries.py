"""PromQL for the share of each group of users' requests that is in one class, such as `stale`."""

from splitbrain.experiments.results.meters.families import DUE_FAMILY, ENDED_FAMILY
from splitbrain.experiments.views.exporters.grafana.promql import ANY_AGE, RUN, last, per_second

_PLACE = "run, region, workload"
_GROUP = f"{_PLACE}, op"


def due_share(name: str) -> str:
    """The share among the requests that were due. A run has it once it has ended."""
    return _share(DUE_FAMILY, name, _GROUP)


def due_or_ended_share(name: str) -> str:
    """`due_share`, or for a run that lacks it, the share among the requests that have ended.

    A request that is never sent has no function yet. From the first such request on, the functions of its region and
    workload have one curve together.
    """
    unsent = last(f'{ENDED_FAMILY}_total{{{RUN}, op=""}}', ANY_AGE)
    together = f"{_share(ENDED_FAMILY, name, _PLACE)} and on ({_PLACE}) {unsent}"
    ended = f"({together}) or on ({_PLACE}) {_share(ENDED_FAMILY, name, _GROUP)}"
    return f"{due_share(name)} or (({ended}) unless on (run) {last(f'{DUE_FAMILY}_total{{{RUN}}}', ANY_AGE)})"


def _share(family: str, name: str, by: str) -> str:
    """It is NaN in a step without requests, which a graph shows as a gap."""
    in_class = per_second(f'{family}_total{{{RUN}, class="{name}"}}')
    in_all = per_second(f"{family}_total{{{RUN}}}")
    return f"(sum by ({by}) {in_class} / sum by ({by}) {in_all})"
