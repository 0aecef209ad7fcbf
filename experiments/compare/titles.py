"""Names for the sides of a comparison that say what each side is, where `@last-group~1` or an id does not."""

from collections.abc import Iterator, Sequence

import msgspec

from splitbrain.experiments.compare.comparison import Difference, Side
from splitbrain.experiments.compare.parameters import NO_SETTINGS
from splitbrain.experiments.compare.sides import Ready
from splitbrain.experiments.compare.words import seeds_text, value_text
from splitbrain.experiments.plan.plan import last_word

LONGEST = 32  # characters of a title that is made up; it stands above a column


def titled(sides: Sequence[Ready], differs: Sequence[Difference]) -> tuple[Side, ...]:
    """The sides with distinct titles. A variant, a tag, an experiment or a value of --group-by keeps its name."""
    fitting = (
        found
        for found in _candidates([one.side for one in sides], differs)
        if len(set(found)) == len(found) and max(map(len, found)) <= LONGEST
    )
    made = next(fitting, [_short_name(one) for one in sides])
    names = [title if _is_reference(one) else one.side.name for one, title in zip(sides, made, strict=True)]
    titles = [name if names.count(name) == 1 else f"{name} ({number})" for number, name in enumerate(names, 1)]
    return tuple(msgspec.structs.replace(one.side, title=title) for one, title in zip(sides, titles, strict=True))


def _short_name(one: Ready) -> str:
    """The name as requested, but a run's id for its folder."""
    return one.side.runs[0] if one.runs[0].path.name in one.side.name else one.side.name


def _is_reference(one: Ready) -> bool:
    """Whether the side was named by @last, an id, the prefix of an id or a folder."""
    name, run = one.side.name, one.runs[0]
    is_id = len(name) > 3 and any(known.startswith(name) for known in (run.origin.run, run.origin.group))
    return name.startswith("@") or is_id or run.path.name in name


def _candidates(sides: Sequence[Side], differs: Sequence[Difference]) -> Iterator[list[str]]:
    """A title for each side, by what differs between them; the most telling first."""
    by_path = {one.path: [one.values[side.letter] for side in sides] for one in differs}
    for path in ("variant", "experiment", "fabric"):
        if path in by_path and all(isinstance(value, str) for value in by_path[path]):
            yield by_path[path]
    settings = [one.path for one in differs if one.kind != "environment" and one.path not in NO_SETTINGS]
    if len(settings) == 1:
        yield [f"{last_word(settings[0])}={value_text(settings[0], value)}" for value in by_path[settings[0]]]
    if not settings:
        yield [seeds_text(side.seeds) for side in sides]
