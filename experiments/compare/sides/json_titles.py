"""The titles that sides have in the keys of the JSON, by which scripts look them up.

They must never change. The titles that people see are made in `titles.py`.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.sides.pairing import ComparableSide, Side, seeds_text
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, Difference
from splitbrain.experiments.compare.sides.titles import is_id, short_reference
from splitbrain.experiments.compare.words import value_text
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.results.survival.names import design_names

LONGEST = 32  # the most characters of a generated title, which heads a column


def released_titles(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> dict[str, str]:
    """Distinct titles by letter. A variant, a tag, an experiment or a value of --group-by keeps its name."""
    short = _shortened_names([runs[0].plan for _, runs in sides])
    names = {}
    for (side, runs), generated in zip(sides, _generated_titles(sides, differs), strict=True):
        if is_id(side.name, runs[0]):
            names[side.letter] = generated
        else:
            names[side.letter] = short.get(side.name, side.name)
    counts = Counter(names.values())
    titles = {}
    for number, (letter, name) in enumerate(names.items(), 1):
        titles[letter] = name if counts[name] == 1 else f"{name} ({number})"
    return titles


def _generated_titles(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> list[str]:
    """The first candidates that are distinct and short enough; or else the names as requested."""
    for titles in _candidates([side for side, _ in sides], differs):
        if len(set(titles)) == len(titles) and max(map(len, titles)) <= LONGEST:
            return titles
    return [short_reference(side.name, runs[0]) for side, runs in sides]


def _shortened_names(plans: Sequence[Plan]) -> dict[str, str]:
    """A short form for each name that a side may have: that of a design, of a matrix point, or of one axis's value."""
    short = short_names(plans)
    for path in plans[0].matrix:  # the sides of `--group-by`
        with_axis = [plan for plan in plans if path in plan.matrix]
        with_only_that_axis = [replace(plan, variant=None, matrix={path: plan.matrix[path]}) for plan in with_axis]
        short |= short_names(with_only_that_axis)
    return design_names(plans) | short


def _candidates(sides: Sequence[Side], differs: Sequence[Difference]) -> Iterator[list[str]]:
    """Yield candidate titles for all sides, based on what differs between them; the most informative come first."""
    by_path = {difference.path: [difference.values[side.letter] for side in sides] for difference in differs}
    for path in ("variant", "experiment", "fabric"):
        if path in by_path and all(isinstance(value, str) for value in by_path[path]):
            yield by_path[path]
    settings = [
        difference.path
        for difference in differs
        if difference.kind != "environment" and difference.path not in NO_SETTINGS
    ]
    if len(settings) == 1:
        (path,) = settings
        yield [f"{last_word(path)}={value_text(path, value)}" for value in by_path[path]]
    if not settings:
        yield [seeds_text(side.seeds) for side in sides]
