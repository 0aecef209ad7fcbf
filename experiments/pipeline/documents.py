"""A comparison as `compare --json` prints it, and the verdict on a group as `run --json` does."""

from typing import Any

from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.verdict import outcome_records, verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.pipeline.decisions import decision_of_comparison
from splitbrain.experiments.pipeline.designs import harms_by_period, remembered_blocks, shown_table
from splitbrain.experiments.views.decision.document import decision_record
from splitbrain.experiments.views.designs.document import block_records, comparison_record


def document_of(comparison: Comparison, gate: Gate | None = None) -> dict[str, Any]:
    """The comparison as plain values."""
    document = comparison_record(comparison, gate) | {"table": table_document(comparison)}
    if decision := decision_of_comparison(comparison, "all"):
        document["decision"] = decision_record(decision)
    return document


def verdict_record(comparison: Comparison) -> dict[str, Any]:
    """The verdict as plain values: its `sentences`, and the `outcomes` and the `table` of `compare --json`."""
    table = table_document(comparison)
    return {"sentences": verdict_sentences(comparison), "outcomes": outcome_records(comparison), "table": table}


def table_document(comparison: Comparison) -> dict[str, Any]:
    """The key `table` of the JSON: the table of whole runs, and its `blocks`. Their rows are never merged."""
    table = shown_table(comparison, with_outcomes=True)
    blocks = remembered_blocks(table, "json", list[dict[str, Any]], lambda: block_records(harms_by_period(table)))
    return table.to_json() | {"blocks": blocks}
