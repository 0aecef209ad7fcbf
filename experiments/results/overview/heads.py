"""What stands above a design's column in a table of harms."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.user_names import short_region
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.runs import Run


def first_leaders(runs: Sequence[Run]) -> str:
    """The regions of a design's first leaders: `eu or us`. Empty if its servers are in one region."""
    plan, _ = runs[0]
    regions = set(plan.cluster.regions)
    places = sorted({short_region(summary.first_leader, regions) for _, summary in runs if summary.first_leader})
    return some(places, "or") if len(regions) > 1 else ""


def head(design: str, leaders: str) -> str:
    """`raft (leader in eu)`, given its `first_leaders`."""
    return f"{design} (leader in {leaders})" if leaders else design
