"""A comparison as `compare --json` prints it, and the verdict on a group as `run --json` does."""

from functools import partial
from typing import Any

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.more_seeds import Options
from splitbrain.experiments.compare.answer.verdict import in_words, outcome_records, verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.views.designs.blocks import harms_by_step, released_blocks, remembered_blocks
from splitbrain.experiments.views.designs.order import shown_table


def document_of(comparison: Comparison, fail_on: str | None = None, options: Options | None = None) -> dict[str, Any]:
    """The comparison as plain values.

    Most keys name the sides by their stable titles, since scripts look the titles up. Only `table` has the titles of
    the screen.
    """
    released = comparison.with_released_titles()
    gate_json = gate_of(released, fail_on, options).to_json() if fail_on else None
    table = table_document(comparison)
    return released.to_json() | in_words(released) | {"gate": gate_json, "table": table}


def verdict_record(comparison: Comparison) -> dict[str, Any]:
    """The verdict as plain values: its `sentences`, and the `outcomes` and the `table` of `compare --json`."""
    released = comparison.with_released_titles()
    table = table_document(comparison)
    return {"sentences": verdict_sentences(released), "outcomes": outcome_records(released), "table": table}


def table_document(comparison: Comparison) -> dict[str, Any]:
    """The key `table` of the JSON: the table of whole runs, and its `blocks`. Their rows are never merged."""
    table = shown_table(comparison, with_outcomes=True)
    blocks = remembered_blocks(table, "json", list[dict[str, Any]], partial(_block_records, table))
    return table.to_json() | {"blocks": blocks}


def _block_records(table: DesignTable) -> list[dict[str, Any]]:
    blocks = []
    for harms in harms_by_step(table):
        for block in released_blocks(harms):
            document = block.to_json()
            for row, in_block in zip(harms.rows, document["rows"], strict=True):
                in_block |= {"title": row.title, "letter": row.letter}
            blocks.append(document | {"point": harms.rows[0].point})
    return blocks
