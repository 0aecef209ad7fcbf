"""The cells of the tables of scenarios for the JSON, each with the direction in which its findings point."""

from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import findings_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.user_changes import Certainty


def cell_records(comparison: Comparison) -> Iterator[dict[str, Any]]:
    """The cells of all sides as plain values, each with the direction of its `change` at all places together."""
    findings_by_run = _gains_and_losses_by_run(comparison)
    has_column_for_each_side = len(comparison.survival) == 1
    for side, table in zip(comparison.sides, comparison.survival, strict=False):
        for cell in table.records():
            title = cell["design"] if has_column_for_each_side else side.title
            findings: list[Finding] = []
            if title != comparison.title(BASELINE):
                run_ids = [run_id for place in cell["places"] for run_id in place["runs"]]
                for run_id in run_ids:
                    findings += findings_by_run.get(run_id, ())
            yield {"side": title, **cell, "change": direction_of_changes(findings)}


def _gains_and_losses_by_run(comparison: Comparison) -> dict[str, list[Finding]]:
    """By the id of a run, its side's gains and losses in each part that has the run, except `Finding.is_unearned`."""
    findings_by_run: dict[str, list[Finding]] = {}
    for part in comparison.parts:
        for side in part.sides[1:]:
            findings = findings_of(part, side.letter)
            earned = [finding for finding in findings if finding.word != "changed" and not finding.is_unearned]
            for run_id in side.runs:
                findings_by_run.setdefault(run_id, []).extend(earned)
    return findings_by_run


def direction_of_changes(findings: Sequence[Finding]) -> str:
    """Some findings in a word or two, such as `probably worse`; empty unless some change is at least probable.

    A trade-off is as certain as the less certain of its gain and its loss. A gain beside a possible loss is not named.
    """
    worse = _highest_certainty(findings, "worse")
    better = _highest_certainty(findings, "better")
    if worse is Certainty.POSSIBLE and any(finding.word == "worse" for finding in findings):
        better = Certainty.POSSIBLE  # it may be a trade-off
    certainty_by_direction = {
        "a trade-off": min(worse, better),
        "worse": worse,
        "better": better,
        "different": _highest_certainty(findings, "changed"),
    }
    for direction, certainty in certainty_by_direction.items():
        if certainty is Certainty.SURE:
            return direction
        if certainty is Certainty.PROBABLE:
            return f"probably {direction}"
    return ""


def _highest_certainty(findings: Sequence[Finding], word: str) -> Certainty:
    """POSSIBLE also if there is no finding in this direction, since neither case is named."""
    return max((finding.certainty for finding in findings if finding.word == word), default=Certainty.POSSIBLE)
