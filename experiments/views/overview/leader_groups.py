"""A line for each variant whose seeds fall into groups by the region of their first leader."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, by_first_leader, leader_groups_text
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.text.plurals import counted

MOST_VARIANTS = 6
_LATENCIES = ("latency_p50_ms", "latency_p99_ms")
_OF_REGION = "latency_p50_ms[region="


def leader_lines(variants: Mapping[str, Sequence[Summary]]) -> list[str]:
    """The lines, each with the values of the groups; none if the first leader explains no spread."""
    lines = []
    for variant, runs in variants.items():
        if clauses := list(_clauses(runs)):
            subject = f"the seeds of {variant}" if len(variants) > 1 else "the seeds"
            lines.append(f"{subject} differ by the region of their first leader: {'; '.join(clauses)}")
    more = len(lines) - MOST_VARIANTS
    return [*lines[:MOST_VARIANTS], f"so do the seeds of {counted(more, 'more variant')}"] if more > 1 else lines


def _clauses(runs: Sequence[Summary]) -> Iterator[str]:
    """A clause on the availability of the groups, and one on the latency in which they differ most."""
    if len({run.first_leader for run in runs}) < 2:
        return
    if groups := _groups("availability", runs):
        yield _clause("availability", groups)
    # A leader's region may decide each region's latency, and leave that of all clients alone.
    regional = (name for name in runs[0].metrics if name.startswith(_OF_REGION) and "," not in name)
    if clause := _most_different(_LATENCIES, runs) or _most_different(regional, runs):
        yield clause


def _most_different(names: Iterable[str], runs: Sequence[Summary]) -> str:
    """The clause on that one of these metrics whose groups differ most; empty if the first leader explains none."""
    explained = {}
    for name in names:
        if groups := _groups(name, runs):
            explained[name] = groups
    if not explained:
        return ""
    chosen = min(explained, key=lambda name: _likeness(explained[name]))
    return _clause(chosen, explained[chosen])


def _groups(name: str, runs: Sequence[Summary]) -> dict[str, OverSeeds]:
    return by_first_leader([run.metrics.get(name) for run in runs], [run.first_leader for run in runs])


def _likeness(groups: Mapping[str, OverSeeds]) -> float:
    """The smallest median of the groups as a share of the largest: 1 if they are equal."""
    medians = [group.median for group in groups.values()]
    return min(medians) / max(medians)


def _clause(name: str, groups: dict[str, OverSeeds]) -> str:
    """`availability 85% from us-east-1 (2 runs), 94% from us-east-2 (3 runs)`."""
    parsed = MetricName.parse(name)
    title = title_of(parsed.metric)
    if (clients_region := parsed.get("region")) is not None:
        title += f" in {clients_region}"  # not "from", as in other titles: here that word is for the leader's region
    return f"{title} {leader_groups_text(groups, lambda value: precise_value(name, value))}"
