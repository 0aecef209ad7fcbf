"""The table of designs as a data frame. Only this needs pandas, which splitbrain does not install."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from importlib import import_module
from typing import TYPE_CHECKING, Any

from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.sides.settings import LACKING, Setting
from splitbrain.experiments.define.plan.parameters import flat_parameters_of

if TYPE_CHECKING:
    import pandas


def require_pandas() -> Any:
    """The module. Raises ImportError, with the remedy."""
    try:
        return import_module("pandas")
    except ImportError as error:
        raise ImportError("to_frame needs pandas: install it with `pip install pandas`", name="pandas") from error


def design_frame(table: DesignTable) -> pandas.DataFrame:
    """See `Comparison.to_frame`."""
    pandas = require_pandas()
    columns: dict[str, Any] = {"design": [row.title for row in table.rows]}
    if any(row.point for row in table.rows):
        columns["point"] = [row.point for row in table.rows]
    if any(row.filtered_out for row in table.rows):
        columns["runs_filtered_out"] = [row.filtered_out for row in table.rows]
    plans = [row.runs[0].plan for row in table.rows]
    planned = [plan.matrix | flat_parameters_of(plan) for plan in plans]
    for setting in table.settings:
        columns[setting.path] = _setting_column(setting, is_number=_is_number(setting.path, planned))
    for column in table.columns:
        columns[column.name] = pandas.Series(column.numbers, dtype=float)
    columns["outcome"] = [row.outcome for row in table.rows]
    return pandas.DataFrame(columns)


def _is_number(path: str, planned: Sequence[Mapping[str, Any]]) -> bool:
    """Whether the plans hold a setting as a number. A text may only look like one, as the version 3.10 does."""
    types = {type(values[path]) for values in planned if path in values}
    return bool(types) and types <= {int, float}


def _setting_column(setting: Setting, *, is_number: bool) -> Any:
    """Numbers, or else texts in the order of their size, so that 2ms sorts before 10ms."""
    pandas = require_pandas()
    values = [None if value == LACKING else value for value in setting.values]
    if is_number:
        with suppress(ValueError):  # a side may have `none`, or the values of several designs
            return pandas.to_numeric(values)
    return pandas.Categorical(values, [value for value in setting.order if value != LACKING], ordered=True)
