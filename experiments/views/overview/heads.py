"""What stands above a design's column in a table of harms."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.user_names import short_region
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.runs import Run


def first_leaders(designs: Sequence[Sequence[Run]]) -> list[str]:
    """For each design, the regions of its first leaders: `eu or us`. Empty if its servers are in one region."""
    # Regions are shortened among those of all designs, so that each has one name.
    all_regions = {region for runs in designs for region in runs[0].plan.cluster.regions}
    texts = []
    for runs in designs:
        places = {short_region(summary.first_leader, all_regions) for _, summary in runs if summary.first_leader}
        texts.append(some(sorted(places), "or") if len(set(runs[0].plan.cluster.regions)) > 1 else "")
    return texts


def head(design: str, leaders: str) -> str:
    """`raft (leader in eu)`, given its `first_leaders`."""
    return f"{design} (leader in {leaders})" if leaders else design
