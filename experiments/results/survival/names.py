"""Short names for designs and places."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence

from msgspec import UNSET
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import design_point
from splitbrain.experiments.define.plan.short_names import short_names


def as_design(plan: Plan) -> Plan:
    """The plan without its scenario, so that the plans of one design get the same name."""
    return replace(plan, matrix=design_point(plan), scenario=UNSET)


def design_names(plans: Sequence[Plan]) -> dict[str, str]:
    """The name to display for each value of `design_of`."""
    return short_names(list(map(as_design, plans)))


def short_places(places: Iterable[str], plans: Sequence[Plan]) -> dict[str, str]:
    """Each place with its regions cut to their first word, where no other region has that word."""
    first_words = {region: region.partition("-")[0] for plan in plans for region in plan.cluster.regions}
    counts = Counter(first_words.values())
    short_regions = {region: word for region, word in first_words.items() if counts[word] == 1}

    def shortened(match: re.Match[str]) -> str:
        name = match.group()
        return short_regions.get(name, name)

    return {place: re.sub(r"[\w-]+", shortened, place) for place in places}
