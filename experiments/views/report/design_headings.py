"""The headings of the table of designs, which sort it. Their orders are those of `--sort`, and come with the page."""

import json
from collections.abc import Callable
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.text.sort_keys import SortKey
from splitbrain.experiments.views.blocks.arranged import Band
from splitbrain.experiments.views.blocks.block import Column, Group
from splitbrain.experiments.views.designs.criteria import Criterion, criterion_of_heading
from splitbrain.experiments.views.designs.order import Orders
from splitbrain.experiments.views.report.markup import Child, Markup, h

DIRECTIONS = {False: "ascending", True: "descending"}  # as `aria-sort` has them, by `is_descending`

Control: TypeAlias = Callable[[str, SortKey, Orders], Markup]
"""Draws what the reader clicks, from its text and the key of the next click."""


def sort_button(text: str, key: SortKey, orders: Orders) -> Markup:
    """A button with the places of the rows and the note for either direction, for `sort.js`."""
    data = {}
    for is_descending, direction in DIRECTIONS.items():
        keys = [SortKey(key.name, is_descending)]
        places = [orders.table.rows[index].usual_index for index in orders.indexes(keys)]
        data[direction] = {"places": places, "note": orders.note(keys)}
    return h(
        "button",
        text,
        type="button",
        cls="sorts",
        title=f"--sort {key.name}",
        data_sort=key.name,
        data_orders=json.dumps(data, separators=(",", ":")),
        data_best=DIRECTIONS[orders.criterion(key).is_higher_better],
        data_direction=direction_of(key.name, orders),
    )


def direction_of(name: str, orders: Orders) -> str | None:
    """The direction of a key if it is the first that the table is sorted by."""
    sorted_by = orders.table.sorted_by
    return DIRECTIONS[sorted_by[name]] if name == next(iter(sorted_by), None) else None


class Headings(NamedTuple):
    """Draws the headings of one table."""

    orders: Orders
    control: Control

    def corner(self, band: Band) -> Markup:
        """If the values of settings name the rows, each of those settings sorts."""
        if not band.corner:
            return h("td")
        criteria = [self.orders.criteria[setting.path] for setting in self.orders.table.settings]
        parts: list[Child] = []
        for criterion, setting in zip(criteria, self.orders.table.settings, strict=True):
            parts += ("/" if parts else None, self._control(setting.title, criterion))
        directions = (direction_of(criterion.name, self.orders) for criterion in criteria)
        return h("th", parts, scope="col", aria_sort=next(filter(None, directions), None))

    def cell(self, group: Group, column: Column) -> Markup:
        criterion = criterion_of_heading(group, column, self.orders.criteria)
        return h(
            "th",
            self._control(column.head or group.title, criterion),
            scope="col" if column.head else "colgroup",
            aria_sort=direction_of(criterion.name, self.orders),
            data_has_tiers=criterion.favours_fewer_answers,
        )

    def _control(self, text: str, criterion: Criterion) -> Markup:
        """The first click puts the best values first, and the next reverses that."""
        is_descending = criterion.is_higher_better
        if direction_of(criterion.name, self.orders):
            is_descending = not self.orders.table.sorted_by[criterion.name]
        return self.control(text, SortKey(criterion.name, is_descending), self.orders)
