"""A comparison as `compare --json` prints it."""

from typing import Any

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.more_seeds import Options
from splitbrain.experiments.compare.answer.verdict import in_words
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.screen import table_document


def document_of(comparison: Comparison, fail_on: str | None = None, options: Options | None = None) -> dict[str, Any]:
    """The comparison as plain values.

    The keys that earlier releases had name the sides as those did, since scripts look the titles up. Only `table` has
    the titles of the screen.
    """
    released = comparison.with_released_titles()
    gate_json = gate_of(released, fail_on, options).to_json() if fail_on else None
    table = table_document(comparison)
    return released.to_json() | in_words(released) | {"gate": gate_json, "table": table}
