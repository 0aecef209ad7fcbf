"""The verdict of a comparison as all views print it, and its keys in the JSON."""

from typing import Any

import msgspec

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.doubts import ONE_SEED, doubt_of
from splitbrain.experiments.compare.outcome import verdicts_of
from splitbrain.experiments.compare.scenarios import cell_records
from splitbrain.experiments.compare.sentences import sentence, sentences
from splitbrain.experiments.compare.tables import shown_tables as shown_tables


def verdict(comparison: Comparison) -> list[str]:
    """The sentences on the sides, and at most one each on an untested step, another doubt, and a single seed."""
    verdicts = verdicts_of(comparison)
    lines = list(sentences(verdicts))
    if all(side.outcome in ("trade", "worse") for side in verdicts):  # more evidence would not make those pass
        doubt = doubt_of(comparison, with_seeds=False)
    else:
        gaps = (f"not all was compared: {gap}" for side in verdicts for gap in side.not_compared)
        doubt = doubt_of(comparison, with_seeds=False) or next(gaps, "") or doubt_of(comparison)
    untested = (f"not all was compared: {gap}" for side in verdicts if side.unearned for gap in side.not_tested)
    one_seed = ONE_SEED * any(side.seeds == 1 and side.findings for side in verdicts)
    doubts = dict.fromkeys((next(untested, ""), doubt, one_seed))
    return [*lines, *(f"{text[:1].upper()}{text[1:]}." for text in doubts if text)]


def result(comparison: Comparison) -> str:
    """The verdict as one paragraph."""
    return " ".join(verdict(comparison))


def headline(comparison: Comparison, of: str) -> str:
    """The verdict on one side."""

    def narrowed(part: Comparison) -> Comparison:
        return msgspec.structs.replace(
            part,
            sides=tuple(side for side in part.sides if side.letter in ("a", of)),
            points=tuple(map(narrowed, part.points)),
        )

    return result(narrowed(comparison))


def outcome_records(comparison: Comparison) -> list[dict[str, Any]]:
    """The verdict on each side as plain values, with its sentence under `text`."""
    return [{**side.to_json(), "text": sentence(side)} for side in verdicts_of(comparison)]


def in_words(comparison: Comparison) -> dict[str, Any]:
    """The keys of the JSON that hold verdicts: `result`, `outcomes`, and the cells of scenarios with their `change`."""
    cells = {"scenarios": {"cells": list(cell_records(comparison))}} if comparison.survival else {}
    return {"result": result(comparison), "outcomes": outcome_records(comparison), **cells}
