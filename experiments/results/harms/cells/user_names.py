"""Short names for some of a workload's users: by the *function* that they call, such as `write`, and by their region.

A *place* is a region, such as `eu-west-1`, or one of its zones, such as `eu-west-1a`.
"""

from collections.abc import Collection, Sequence

from splitbrain.cluster.models.latency import without_zone
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.store.timeline import UserGroup

EVERYONE = "all users"
LONGEST_LIST = 26  # characters; of a longer list of regions, only the first is named
# These names are nouns too, and so have a plural.
PLAIN_FUNCTIONS = {"read", "write", "get", "put", "delete", "add", "append", "transfer", "send"}


def requests_text(function: str, noun: str = "") -> str:
    """`writes`; a name without a plural is followed by `noun`: `cas operations`."""
    if function == DELIVERY:
        return "deliveries"
    return f"{function}s" if function in PLAIN_FUNCTIONS else f"{function} {noun}".rstrip()


def singular(requests: str) -> str:
    """`write` for `writes`; `of the ...` for a name that has no singular."""
    nouns = {requests_text(noun): noun for noun in (*PLAIN_FUNCTIONS, DELIVERY)} | {"requests": "request"}
    return nouns.get(requests, f"of the {requests}")


def users_title(some: Sequence[UserGroup], everyone: Collection[UserGroup]) -> str:
    """The title of a line for users of one workload: `writes in eu-west-1`, `greedy: reads`, `all users`."""
    workload = some[0].workload
    peers = [group for group in everyone if group.workload == workload]
    has_other_workloads = len(peers) < len(everyone)
    texts = (workload if has_other_workloads else "", users_text(some, peers))
    return ": ".join(text for text in texts if text) or EVERYONE


def users_text(some: Collection[UserGroup], everyone: Collection[UserGroup]) -> str:
    """Names some users of a workload: `eu-west-1`, `writes`, `writes in eu, us`; empty for everyone."""
    regions_by_requests: dict[str, list[str]] = {}
    for region in sorted({group.region for group in some}):
        functions = {group.function for group in some if group.region == region}
        all_functions = {group.function for group in everyone if group.region == region}
        requests = "" if functions == all_functions else "/".join(map(requests_text, sorted(functions)))
        regions_by_requests.setdefault(requests, []).append(region)

    all_regions = {group.region for group in everyone}
    texts = []
    for requests, regions in sorted(regions_by_requests.items()):
        where = _regions_text(regions, all_regions)
        if requests and where:
            texts.append(f"{requests} in {where}")
        else:
            texts.append(requests or where)
    return "; ".join(texts)


def _regions_text(some: list[str], all_places: set[str]) -> str:
    """`eu, us`, `all but ap`, or `eu-west-1 and 4 more` if both are too long; empty for all regions."""
    rest = sorted(all_places.difference(some))
    if not rest:
        return ""
    if len(some) == 1:
        return some[0]
    text = min(short_regions(some, all_places), f"all but {short_regions(rest, all_places)}", key=len)
    return text if len(text) <= LONGEST_LIST else f"{some[0]} and {len(some) - 1} more"


def short_regions(places: Collection[str], all_places: set[str]) -> str:
    """Some of `all_places` in short: `eu, us`. If they include all zones of a region, it is named in their place."""
    regions = {without_zone(place) for place in all_places}
    partly_named = {without_zone(place) for place in all_places.difference(places)}
    names = []
    for place in sorted(places):
        region = without_zone(place)
        names.append(short_region(place, all_places) if region in partly_named else short_region(region, regions))
    return ", ".join(dict.fromkeys(names))


def short_region(region: str, regions: Collection[str]) -> str:
    """The first words of a region's name that tell it from the others: `eu`, `us-east`. Of a zone, its last: `1a`."""
    words = region.split("-")
    are_zones_of_one = len(set(map(without_zone, regions))) == 1
    if are_zones_of_one and without_zone(region) != region and len(words[-1]) > 1:
        return words[-1]
    for length in range(1, len(words)):
        start = "-".join(words[:length])
        regions_with_start = {other for other in regions if other.startswith(start)}
        if len(regions_with_start) == 1:
            return start
    return region
