"""A comparison as `compare --json` prints it, and the verdict on a group as `run --json` does."""

from collections.abc import Iterator
from functools import partial
from typing import Any

from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.verdict import outcome_records, result, verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.views.designs.blocks import harms_by_period, remembered_blocks, shown_blocks
from splitbrain.experiments.views.designs.order import shown_table


def document_of(comparison: Comparison, gate: Gate | None = None) -> dict[str, Any]:
    """The comparison as plain values."""
    document = comparison.to_json() | {"result": result(comparison), "outcomes": outcome_records(comparison)}
    if comparison.survival:
        document["scenarios"] = {"cells": list(_cell_records(comparison))}
    return document | {"gate": gate.to_json() if gate else None, "table": table_document(comparison)}


def verdict_record(comparison: Comparison) -> dict[str, Any]:
    """The verdict as plain values: its `sentences`, and the `outcomes` and the `table` of `compare --json`."""
    table = table_document(comparison)
    return {"sentences": verdict_sentences(comparison), "outcomes": outcome_records(comparison), "table": table}


def table_document(comparison: Comparison) -> dict[str, Any]:
    """The key `table` of the JSON: the table of whole runs, and its `blocks`. Their rows are never merged."""
    table = shown_table(comparison, with_outcomes=True)
    blocks = remembered_blocks(table, "json", list[dict[str, Any]], partial(_block_records, table))
    return table.to_json() | {"blocks": blocks}


def _block_records(table: DesignTable) -> list[dict[str, Any]]:
    blocks = []
    for harms in harms_by_period(table):
        for block in shown_blocks(harms):
            document = block.to_json()
            for row, in_block in zip(harms.rows, document["rows"], strict=True):
                in_block |= {"title": row.title, "letter": row.letter}
            blocks.append(document | {"point": harms.rows[0].point})
    return blocks


def _cell_records(comparison: Comparison) -> Iterator[dict[str, Any]]:
    """The cells of the tables of scenarios, each with the title of its side."""
    has_column_for_each_side = len(comparison.survival) == 1
    for side, table in zip(comparison.sides, comparison.survival, strict=False):
        for cell in table.records():
            yield {"side": cell["design"] if has_column_for_each_side else side.title, **cell}
