"""The runs that the text in the filter selects. It is a condition of `--where`."""

from flask import current_app, g

from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.tools.ui.served import served_entries, store


def matching(condition: str, *, by_design: bool) -> set[str]:
    """Their folders; all of them while the filter is empty. Raises BadRequest."""
    if not condition.strip():
        return {entry.folder for entry in served_entries()}
    from splitbrain.experiments.results.store.conditions import Conditions  # lazy: it loads DuckDB

    known: dict[bool, set[str]] = g.setdefault("matching", {})  # a page asks several times
    if by_design not in known:
        plans = current_app.extensions.setdefault("listed_plans", ListedPlans(store()))
        conditions = Conditions(store(), served_entries(), plans=plans, is_search=True)
        known[by_design] = conditions.matches(condition, by_design=by_design)
    return known[by_design]
