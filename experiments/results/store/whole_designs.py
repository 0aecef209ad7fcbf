"""Decides a term of a condition for whole designs. Keeping only the runs that meet it would flatter a design."""

from collections.abc import Hashable, Sequence
from statistics import median_low

from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.plan.seed_axis import OF_SEEDS
from splitbrain.experiments.define.scenario import PLACE, SCENARIO
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.setting_terms import Results

TRUTHS = (False, None, True)  # in SQL's order, in which unknown lies between the others


def design_in_group(entry: Entry) -> Hashable:
    """What the runs of one command have in common if they differ only in their seed and scenario."""
    point = {path: value for path, value in entry.matrix.items() if path not in (SCENARIO, PLACE, *OF_SEEDS)}
    return entry.group or entry.folder, entry.experiment, entry.fabric, entry.variant, matrix_label(point)


def of_whole_designs(results: Results, entries: Sequence[Entry]) -> Results:
    """Each run gets the result of its design: as in the table of designs, the median seed's in the worst scenario.

    A scenario in which no run has a result does not count, since the term may name another.
    """
    by_case: dict[tuple[Hashable, str, str], list[bool | None]] = {}
    for entry in entries:
        if entry.state == "complete":
            case = design_in_group(entry), str(entry.matrix.get(SCENARIO)), str(entry.matrix.get(PLACE))
            by_case.setdefault(case, []).append(results.get(entry.folder))
    by_design: dict[Hashable, bool | None] = {}
    for (design, _, _), of_seeds in by_case.items():
        if any(result is not None for result in of_seeds):
            of_most = TRUTHS[median_low(map(TRUTHS.index, of_seeds))]
            by_design[design] = min(by_design.get(design, True), of_most, key=TRUTHS.index)
    return {entry.folder: by_design.get(design_in_group(entry)) for entry in entries}
