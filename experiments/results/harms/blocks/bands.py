"""Fits a block to a width.

Its columns come in *groups*, each under one title, and a group may have narrower *forms*. Groups that can't stand side
by side even in those continue below, in a further *band*.
"""

from collections.abc import Sequence
from typing import NamedTuple

from rich.cells import cell_len

from splitbrain.experiments.results.harms.blocks.block import Block, Group
from splitbrain.experiments.results.harms.blocks.widths import width_of

MOST_NAME_WIDTH = 24  # characters; a longer name gets a line of its own
LEAST_NAME_WIDTH = 4  # the entries below such a name are indented by so many


class _Choice(NamedTuple):
    """The forms that a group may take, from the widest to the narrowest."""

    forms: Sequence[Group]

    @property
    def widest(self) -> Group:
        return self.forms[0]

    @property
    def narrowest(self) -> Group:
        return self.forms[-1]

    @property
    def is_optional(self) -> bool:
        """Whether it may be left out without a trace."""
        return not self.narrowest.columns and not self.narrowest.remarks


def bands_of(block: Block, width: int) -> list[list[Group]]:
    """The groups in as few bands as their narrowest forms need. Each then takes the widest form that has room."""
    room = width - _name_width(block, width)
    bands: list[list[_Choice]] = [[]]
    for group in block.groups:
        choice = _choice(group, room)
        beside = [other.narrowest for other in bands[-1]]
        if beside and choice.narrowest.columns and not _fits([*beside, choice.narrowest], room):
            bands.append([])
        bands[-1].append(choice)
    return _fitted(bands, room)


def one_band(block: Block, width: int) -> list[Group]:
    """The groups side by side, for a view that scrolls if even their narrowest forms don't fit."""
    room = width - MOST_NAME_WIDTH
    (groups,) = _fitted([[_choice(group, room) for group in block.groups]], room)
    return groups


def _name_width(block: Block, width: int) -> int:
    """The width that the names claim. They give up some if that keeps the first groups together."""
    fitting = [size for size in map(cell_len, (block.corner, *block.designs)) if size <= MOST_NAME_WIDTH]
    together = [group.forms[-1] for group in block.groups[: block.together]]
    wanted = max([LEAST_NAME_WIDTH, *fitting])
    left = width - width_of(together, is_folded=True)
    return min(wanted, left) if left >= LEAST_NAME_WIDTH else wanted


def _choice(group: Group, room: int) -> _Choice:
    """A group that prefers a further band to being narrowed keeps its widest form, if that fits at all."""
    if group.prefers_band and _fits([group], room):
        return _Choice([group])
    return _Choice(group.forms)


def _fitted(bands: Sequence[Sequence[_Choice]], room: int) -> list[list[Group]]:
    """Optional groups are the first to go, so they stay only if no other had to be narrowed or moved."""
    widened = [_widened(band, room) for band in bands]
    first_band = zip(bands[0], widened[0], strict=True)
    is_narrowed = any(form is not choice.widest and not choice.is_optional for choice, form in first_band)
    if len(bands) == 1 and not is_narrowed:
        return widened
    without_optional = []
    for band in bands:
        required = [choice for choice in band if not choice.is_optional]
        without_optional.append(_widened(required, room))
    return without_optional


def _widened(band: Sequence[_Choice], room: int) -> list[Group]:
    """The groups on the left are the first to get the room that is left. No title is folded to make room."""
    groups = [choice.narrowest for choice in band]
    for index, choice in enumerate(band):
        others = groups[:index] + groups[index + 1 :]
        fitting = (form for form in choice.forms if width_of([*others, form], is_folded=False) <= room)
        groups[index] = next(fitting, choice.narrowest)
    return groups


def _fits(groups: Sequence[Group], room: int) -> bool:
    return width_of(groups, is_folded=True) <= room
