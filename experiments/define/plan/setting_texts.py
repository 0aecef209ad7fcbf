"""All settings of a plan as texts, by the paths with which views name them and filters select them."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.models.distributions import Distribution
from splitbrain.cluster.models.latency import Profile
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.plan import Plan, plain_text
from splitbrain.experiments.define.spec.setting_text import duration_text, random_duration_text

FAULTS = "faults"  # the path of the kinds of faults in a schedule
LATENCY = "cluster.latency"
UNSET = "default"
IDENTITY = ("experiment", "variant", "fabric", "seed")  # parameters that are no settings


def setting_texts(plan: Plan) -> dict[str, str]:
    """All settings of a plan, defaults included. `faults`, `workload` and `final` say which parts it has."""
    settings = {}
    for path, value in flat_parameters_of(plan).items():
        if path not in IDENTITY and not path.startswith("cluster.regions."):
            settings[path] = setting_text(value)
    kinds = dict.fromkeys(step.fault for step in every_step(plan.chaos) if step.fault)
    settings[FAULTS] = "+".join(kinds) or "none"
    settings[LATENCY] = latency_text(plan.cluster.latency)
    settings["cluster.regions"] = _regions_text(plan.cluster.regions)
    settings["workload"] = "+".join(workload.called for workload in plan.workloads) or "none"
    settings["final"] = plain_text(plan.final is not None)
    return settings


def setting_text(value: Any) -> str:
    """The text of one parameter."""
    if value is None:
        return UNSET
    if isinstance(value, list | tuple | dict):
        return ",".join(map(plain_text, value)) or "none"
    return plain_text(value)


def latency_text(latency: str | Profile) -> str:
    """A profile's name, a distribution, or the round trips that a file gives: `{us/eu: 80ms, us/ap: 150ms}`."""
    if isinstance(latency, str):
        return latency
    if isinstance(latency.distribution, Distribution):
        return random_duration_text(latency.distribution)
    trips = dict(_trips(latency))
    links = []
    for (source, target), text in trips.items():
        is_same_as_way_back = trips.get((target, source)) == text
        if source <= target or not is_same_as_way_back:
            links.append(f"{source}/{target}: {text}")
    return "{" + ", ".join(sorted(links)) + "}"


def _trips(profile: Profile) -> Iterator[tuple[tuple[str, str], str]]:
    """Each source and target with its trip. A distribution comes after the round trip that it replaces."""
    for region, rtt_ms in profile.inside_rtt_ms.items():
        yield (region, region), duration_text(round(rtt_ms * 1e6))
    for source, rtts_ms in profile.rtt_ms.items():
        for target, rtt_ms in rtts_ms.items():
            yield (source, target), duration_text(round(rtt_ms * 1e6))
    if isinstance(profile.one_way, dict):
        for source, distributions in profile.one_way.items():
            for target, distribution in distributions.items():
                yield (source, target), f"{{one_way: {random_duration_text(distribution)}}}"


def _regions_text(regions: Sequence[str]) -> str:
    """`eu:2,us:1`. Equal shares need no numbers, since `cluster.nodes` has their sum."""
    counts = Counter(regions)
    if len(set(counts.values())) == 1:
        return ",".join(counts)
    return ",".join(f"{region}:{count}" for region, count in counts.items())
