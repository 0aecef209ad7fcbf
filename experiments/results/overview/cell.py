"""The cell and the row of every table of results: in `run`, `compare`, the pages and the dashboard."""

from functools import partial
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.measure.over_seeds import OverSeeds

Mark: TypeAlias = Literal["", "ok", "bad", "unsure", "better", "worse", "probably better", "probably worse"]
"""The result of an expectation, or how a side differs from the baseline."""


class VariantCell(NamedTuple):
    """A result in one variant. Its value is empty if the variant lacks it."""

    value: str  # `> 2.3 s`, `failed in 3 of 8`
    range: str = ""  # over the seeds: `1.9 to 2.8`
    mark: Mark = ""
    note: str = ""  # `in eu-west-1`

    @property
    def parts(self) -> list[str]:
        """The texts, between which a line may break."""
        range_text = f"({self.range})" if self.range else ""
        return [text for text in (self.value, range_text, self.note) if text]

    @property
    def text(self) -> str:
        return " ".join(self.parts)


class Row(NamedTuple):
    """A result with a cell for each variant."""

    name: str  # of an expectation; of a metric, with its labels; or empty
    title: str
    cells: tuple[VariantCell, ...]


def cell_of(metric: str, values: OverSeeds | None) -> VariantCell:
    """The median and the range of a metric over the seeds."""
    if values is None:
        return VariantCell("")
    number = partial(short_value, metric)
    return VariantCell(values.median_text(number), values.short_spread_text(number))


def mark_text(mark: str) -> str:
    """A mark as people read it. JSON has `probably worse` for `likely worse`."""
    return mark.replace("probably", "likely")
