"""Decides a term of a condition for whole designs. Keeping only the runs that meet it would flatter a design."""

from collections.abc import Hashable, Sequence

from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.plan.seed_axis import OF_SEEDS
from splitbrain.experiments.define.scenario import PLACE, SCENARIO
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.setting_terms import Results

TRUTHS = (False, None, True)  # in SQL's order, in which unknown lies between the others


def design_in_group(entry: Entry) -> tuple[Hashable, ...]:
    """What the runs of one command have in common if they differ only in their seed and scenario."""
    point = {path: value for path, value in entry.matrix.items() if path not in (SCENARIO, PLACE, *OF_SEEDS)}
    return entry.group or entry.folder, entry.experiment, entry.fabric, entry.variant, matrix_label(point)


def of_whole_designs(results: Results, entries: Sequence[Entry], *, is_one_enough: bool) -> Results:
    """Each run gets the result of its design: as in a decision, that of its worst seed in its worst scenario.

    A scenario whose runs are all absent from the results does not count, since the term may name another.

    Args:
        is_one_enough: the worst run is one that meets the term, as for `writes_lost > 0`, and not one that misses it.
    """
    folders_by_case: dict[tuple[Hashable, str, str], list[str]] = {}
    for entry in entries:
        if entry.state == "complete":
            case = design_in_group(entry), str(entry.matrix.get(SCENARIO)), str(entry.matrix.get(PLACE))
            folders_by_case.setdefault(case, []).append(entry.folder)
    by_design: dict[Hashable, list[bool | None]] = {}
    for (design, _, _), folders in folders_by_case.items():
        if any(folder in results for folder in folders):
            by_design.setdefault(design, []).extend(map(results.get, folders))
    worst = max if is_one_enough else min
    of_worst = {design: worst(of_runs, key=TRUTHS.index) for design, of_runs in by_design.items()}
    return {entry.folder: of_worst.get(design_in_group(entry)) for entry in entries}
