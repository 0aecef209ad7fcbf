"""Names that earlier releases offered and the comparisons no longer use."""

from collections.abc import Mapping, Sequence

import msgspec

from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, JudgedRow
from splitbrain.experiments.compare.metrics.verdicts import matched_rows
from splitbrain.experiments.compare.sides.pairing import BASELINE, match
from splitbrain.experiments.compare.words import SMALL
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.store import StoredRun

NAMED = (*CHANGES, SMALL)
NO_METRIC = metric_definition("")


def judged_rows(a: Sequence[StoredRun], others: Mapping[str, Sequence[StoredRun]]) -> tuple[JudgedRow, ...]:
    """`matched_rows` for sides that are not matched yet."""
    return tuple(matched_rows({letter: match(a, runs) for letter, runs in others.items()}))


def headline(comparison: Comparison, of: str) -> str:
    """The verdict on the side with the letter `of`, as if it were the only one beside the baseline."""

    def narrowed(part: Comparison) -> Comparison:
        return msgspec.structs.replace(
            part,
            sides=tuple(side for side in part.sides if side.letter in (BASELINE, of)),
            points=tuple(map(narrowed, part.points)),
        )

    return result(narrowed(comparison))
