"""The titles that sides have in the JSON keys of releases up to ef2f991, by which scripts look them up."""

from collections.abc import Iterator, Sequence

import msgspec

from splitbrain.experiments.compare.sides.pairing import ComparableSide, Side, seeds_text
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, Difference
from splitbrain.experiments.compare.sides.titles import is_id
from splitbrain.experiments.compare.words import value_text
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.results.survival.names import design_names

LONGEST = 32  # the most characters of a generated title, which heads a column


def released_titles(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> dict[str, str]:
    """Distinct titles by letter. A variant, a tag, an experiment or a value of --group-by keeps its name."""
    short = _shortened_names([runs[0].plan for _, runs in sides])
    names = []
    for (side, runs), generated in zip(sides, _generated_titles(sides, differs), strict=True):
        names.append(generated if is_id(side.name, runs[0]) else short.get(side.name, side.name))
    titles = {}
    for number, ((side, _), name) in enumerate(zip(sides, names, strict=True), 1):
        titles[side.letter] = name if names.count(name) == 1 else f"{name} ({number})"
    return titles


def _generated_titles(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> list[str]:
    """The first candidates that are distinct and short enough; or else the names as requested."""
    for titles in _candidates([side for side, _ in sides], differs):
        if len(set(titles)) == len(titles) and max(map(len, titles)) <= LONGEST:
            return titles
    return [_short_name(side) for side in sides]


def _shortened_names(plans: Sequence[Plan]) -> dict[str, str]:
    """A short form for each name that a side may have: that of a design, of a matrix point, or of one axis's value."""
    short = short_names(plans)
    for path in plans[0].matrix:  # the sides of `--group-by`
        having = (plan for plan in plans if path in plan.matrix)
        short |= short_names(
            msgspec.structs.replace(plan, variant=None, matrix={path: plan.matrix[path]}) for plan in having
        )
    return design_names(plans) | short


def _short_name(ready: ComparableSide) -> str:
    """The name as requested, except that a run's folder is shortened to its id."""
    return ready.side.runs[0] if ready.runs[0].path.name in ready.side.name else ready.side.name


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
        yield [f"{last_word(settings[0])}={value_text(settings[0], value)}" for value in by_path[settings[0]]]
    if not settings:
        yield [seeds_text(side.seeds) for side in sides]
