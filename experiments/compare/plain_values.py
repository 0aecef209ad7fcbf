"""The rows of a comparison as plain values. These keys are public; `document.py` adds the verdict to them."""

from typing import Any

import msgspec

from splitbrain.experiments.compare.comparison import Comparison, MetricRow, ShiftRow, Valid
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.measure.over_seeds import OverSeeds


def plain_values(comparison: Comparison) -> dict[str, Any]:
    """What `Comparison.to_json` returns. If it has points, only they have the results of tests."""
    return {
        "identical": comparison.identical,
        "worse": comparison.worse,
        "differs": [{"path": difference.path, **difference.values} for difference in comparison.differs],
        "sides": msgspec.to_builtins(comparison.sides),
        **({} if comparison.points else _tests(comparison)),
        "notes": comparison.notes,
        "lost": comparison.lost,
        "warnings": comparison.warnings,
        "faults": comparison.faults,
        "points": list(map(_point, comparison.points)),
    }


def _point(part: Comparison) -> dict[str, Any]:
    sides = msgspec.to_builtins(part.sides)
    return {"point": part.point, "identical": part.identical, "worse": part.worse, "sides": sides, **_tests(part)}


def _tests(part: Comparison) -> dict[str, Any]:
    return {
        "metrics": tuple(map(_row_json, part.shown)),
        "judged": msgspec.to_builtins(part.judged),
        "verdicts": _verdicts(part),
        "shift": tuple(map(_row_json, part.shift)),
    }


def _verdicts(comparison: Comparison) -> dict[str, dict[str, Valid]]:
    """Checker -> side -> verdict."""
    verdicts: dict[str, dict[str, Valid]] = {}
    for row in comparison.judged:
        if row.kind == "check":
            verdict_by_letter = verdicts.setdefault(row.name, {BASELINE: row.a})
            verdict_by_letter[row.of] = row.b
    return verdicts


def _row_json(row: MetricRow | ShiftRow) -> dict[str, Any]:
    """A row as plain values. Its spreads get the names of their fields, which msgspec drops from a named tuple."""
    fields: dict[str, Any] = msgspec.to_builtins(row)
    for key in ("spread_a", "spread_b"):
        if fields.get(key):
            fields[key] = OverSeeds(*fields[key])._asdict()
    return fields
