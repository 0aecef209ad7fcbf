"""The runs that the text in the filter selects. It is a condition of `--where`."""

from typing import TYPE_CHECKING

from flask import current_app, g

from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.tools.ui.served import served_entries, store

if TYPE_CHECKING:
    from splitbrain.experiments.results.store.conditions import Conditions


def matching(condition: str, *, by_design: bool) -> set[str]:
    """Their folders; all of them while the filter is empty. Raises BadRequest."""
    if not condition.strip():
        return {entry.folder for entry in served_entries()}
    known: dict[bool, set[str]] = g.setdefault("matching", {})  # a page asks several times
    if by_design not in known:
        known[by_design] = _conditions().matches(condition, by_design=by_design)
    return known[by_design]


def matching_whatever_results(condition: str) -> set[str]:
    """The folders that would match if it were not for their results. Raises BadRequest."""
    wider = _conditions().without_results(condition) if condition.strip() else ""
    return _conditions().matches(wider) if wider else {entry.folder for entry in served_entries()}


def _conditions() -> Conditions:
    from splitbrain.experiments.results.store.conditions import Conditions  # lazy: it loads DuckDB

    plans = current_app.extensions.setdefault("listed_plans", ListedPlans(store()))
    return Conditions(store(), served_entries(), plans=plans, is_search=True)
