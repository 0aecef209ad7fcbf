"""A side is *spared* a step of the faults if it left that step untested, and more often than the other side did.

A step is untested if its fault was not injected, or in vain. No side may win by that.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.text.lists import listed


def spared_steps(runs: Sequence[StoredRun], others: Sequence[StoredRun]) -> list[StepRecord]:
    """The steps that some runs were spared. Missing injections count per run: 2 in 2 runs are more than 3 in 4."""
    missing, missing_in_others = _missing_injections(runs), _missing_injections(others)
    spared = []
    for step in _untested(runs):
        if missing[step.fault] * len(others) > missing_in_others[step.fault] * len(runs):
            spared.append(step)
    return spared


def _untested(runs: Sequence[StoredRun]) -> Iterator[StepRecord]:
    for run in runs:
        if run.summary:
            yield from run.summary.untested_steps


def _missing_injections(runs: Sequence[StoredRun]) -> Counter[str]:
    """By fault, the injections that are missing. A step that was injected in vain counts once."""
    counts: Counter[str] = Counter()
    for step in _untested(runs):
        counts[step.fault] += max(1, step.written - step.injected)
    return counts


def unearned_words(part: Comparison, letter: str) -> set[str]:
    """The directions of change that may be due only to a step of the faults that one of the two sides was spared.

    A side that was spared a step looks `better`. If the baseline was spared one, the side looks `worse`.
    """
    words = set()
    for spared in part.spared:
        if spared.of == letter:
            words.add("better" if spared.side == letter else "worse")
    return words


def clauses_on_spared_steps(parts: Sequence[Comparison], letter: str) -> Iterator[str]:
    """A clause for each of the two sides that was spared a step, with the first such step: `raft was not tested`."""
    for spared_letter in (BASELINE, letter):
        found = []  # a part has at most one step for each side
        for part in parts:
            found += [(part, spared) for spared in part.spared if spared.of == letter and spared.side == spared_letter]
        if not found:
            continue
        first_part, first = found[0]
        where = f" in {listed([part.point_title for part, _ in found], most=2)}" if first_part.point else ""
        side, step = first_part.title(spared_letter), first.step
        if first.is_undone_command:  # its cell in the table of harms says why
            yield f"{side} did not carry out {step.subject if len(found) == 1 else step.fault}{where}"
        else:
            yield f"{side} was not tested{where} ({step.text})"
