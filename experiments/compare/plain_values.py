"""The rows of a comparison as plain values. These keys are public; `document.py` adds the verdict to them."""

from typing import Any

import msgspec

from splitbrain.experiments.compare.comparison import Comparison, MetricRow, ShiftRow, Valid, WorstOutage
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.measure.over_seeds import OverSeeds


def plain_values(comparison: Comparison) -> dict[str, Any]:
    """What `Comparison.to_json` returns, with the titles that the sides have here."""
    notes = comparison.notes
    if comparison.points:
        notes += ("`metrics`, `judged` and `shift` mix several variants; `points` has each",)
    return {
        "identical": comparison.identical,
        "differs": [{"path": difference.path, **difference.values} for difference in comparison.differs],
        "metrics": tuple(map(_row_json, comparison.metrics)),
        "groups": tuple(map(_row_json, comparison.groups)),
        "labelled": tuple(map(_row_json, comparison.labelled)),
        "cells": tuple(map(_row_json, comparison.cells)),
        "outages": {letter: _row_json(outage) for letter, outage in comparison.outages.items()},
        "verdicts": _verdicts(comparison),
        "sides": msgspec.to_builtins(comparison.sides),
        "judged": msgspec.to_builtins(comparison.judged),
        "shift": tuple(map(_row_json, comparison.shift)),
        "worse": comparison.worse,
        "notes": notes,
        "lost": comparison.lost,
        "warnings": comparison.warnings,
        "faults": comparison.faults,
        "points": [{"point": part.point, **part.to_json()} for part in comparison.points],
    }


def _verdicts(comparison: Comparison) -> dict[str, dict[str, Valid]]:
    """Checker -> side -> verdict."""
    verdicts: dict[str, dict[str, Valid]] = {}
    for row in comparison.judged:
        if row.kind == "check":
            verdict_by_letter = verdicts.setdefault(row.name, {BASELINE: row.a})
            verdict_by_letter[row.of] = row.b
    return verdicts


def _row_json(row: MetricRow | ShiftRow | WorstOutage) -> dict[str, Any]:
    """A row as plain values. Its spreads get the names of their fields, which msgspec drops from a named tuple."""
    fields: dict[str, Any] = msgspec.to_builtins(row)
    for key in ("spread", "spread_a", "spread_b"):
        if fields.get(key):
            fields[key] = OverSeeds(*fields[key])._asdict()
    return fields
