"""The titles that sides have in the JSON keys of releases up to ef2f991, by which scripts look them up."""

from collections.abc import Iterator, Sequence

import msgspec

from splitbrain.experiments.compare.comparison import Difference, Side
from splitbrain.experiments.compare.parameters import NO_SETTINGS
from splitbrain.experiments.compare.sides import ComparableSide
from splitbrain.experiments.compare.titles import is_id
from splitbrain.experiments.compare.words import seeds_text, value_text
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.plan.short_names import short_names
from splitbrain.experiments.survival.names import design_names

LONGEST = 32  # the most characters of a generated title, which heads a column


def released_titles(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> dict[str, str]:
    """Distinct titles by letter. A variant, a tag, an experiment or a value of --group-by keeps its name."""
    fitting = (
        candidate
        for candidate in _candidates([entry.side for entry in sides], differs)
        if len(set(candidate)) == len(candidate) and max(map(len, candidate)) <= LONGEST
    )
    generated = next(fitting, [_short_name(entry) for entry in sides])
    plans = [entry.runs[0].plan for entry in sides]
    short = short_names(plans)
    for path in plans[0].matrix:  # the sides of `--group-by`
        having = (plan for plan in plans if path in plan.matrix)
        short |= short_names(
            msgspec.structs.replace(plan, variant=None, matrix={path: plan.matrix[path]}) for plan in having
        )
    short = design_names([entry.runs[0].plan for entry in sides]) | short
    names = [
        title if is_id(entry.side.name, entry.runs[0]) else short.get(entry.side.name, entry.side.name)
        for entry, title in zip(sides, generated, strict=True)
    ]
    titles = [name if names.count(name) == 1 else f"{name} ({number})" for number, name in enumerate(names, 1)]
    return {entry.side.letter: title for entry, title in zip(sides, titles, strict=True)}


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
