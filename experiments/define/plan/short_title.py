"""A run's title for display, where the other runs of its group are not at hand."""

from collections.abc import Mapping
from typing import Any

from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.short_names import short_values
from splitbrain.experiments.define.scenario import PLACE, SCENARIO


def short_title(experiment: str, variant: str | None, matrix: Mapping[str, Any]) -> str:
    """Like `title_of`, but no list or mapping is written out, and a scenario has only its name and place."""
    words = (
        f"{last_word(path)}=" * (path not in (SCENARIO, PLACE)) + short_values([value])[0]
        for path, value in matrix.items()
    )
    return " ".join(filter(None, (experiment, variant, *words)))
