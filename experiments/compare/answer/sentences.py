"""Puts verdicts into a few fixed forms of sentence.

For example: `new is a trade-off against old: it completes 90/s, not 48/s; but it loses 7 writes, not 0.`
Each clause states one finding, with the side's value and the baseline's. Screens show the sentence only if there are
two sides. With more they show a table, and the sentences are only in the JSON.
"""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.main_findings import MOST_CLAUSES, halves
from splitbrain.experiments.compare.answer.outcome import SideVerdict
from splitbrain.experiments.text.lists import listed

MOST_DETAILED = 2  # with more sides than this besides the baseline, each gets only one clause each way
MOST_SIDES = 4  # with more differing sides than this, those with the same outcome share a sentence

# The words for an outcome: as the claim about one side, and as the heading of a list of sides.
WORDS = {
    "better": ("is better than", "Better than"),
    "trade": ("is a trade-off against", "A trade-off against"),
    "worse": ("is worse than", "Worse than"),
    "different": ("differs from", "Different from"),
    "undecided": ("may differ from", "Perhaps different from"),
}


def sentences(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """A sentence for each side with a finding, and one for all the other sides that have the same outcome."""
    with_findings = [verdict for verdict in verdicts if verdict.stated]
    if len(with_findings) > MOST_SIDES:
        yield from _sentences_by_outcome(with_findings)
    else:
        most_clauses = MOST_CLAUSES if len(verdicts) <= MOST_DETAILED else 1
        for verdict in with_findings:
            yield sentence(verdict, most=most_clauses)

    for outcome in ("undecided", "same", "identical"):
        without_findings = [verdict for verdict in verdicts if verdict.outcome == outcome and not verdict.stated]
        if without_findings:
            yield _sentence_without_findings(without_findings)


def _sentences_by_outcome(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """For each outcome, all sides that have it, and the values of the one with the gravest finding."""
    # A confirmed loss must not be listed among what may be noise.
    apart = [verdict for verdict in verdicts if verdict.outcome == "undecided" and verdict.losses]
    yield from (sentence(verdict, most=1) for verdict in apart)
    for outcome, (_, heading) in WORDS.items():
        with_outcome = [verdict for verdict in verdicts if verdict.outcome == outcome and verdict not in apart]
        if len(with_outcome) == 1:
            yield sentence(with_outcome[0], most=1)
        elif with_outcome:
            gravest = min(with_outcome, key=lambda verdict: verdict.stated[0].rank)
            sides = listed([verdict.side for verdict in with_outcome], most=len(with_outcome))
            scope = " in this run" if gravest.seeds == 1 else ""
            example = f"{gravest.side} {_clauses(gravest, most=1)}"
            yield f"{heading} {gravest.baseline}{scope}: {sides}. For example, {example}."


def _sentence_without_findings(verdicts: Sequence[SideVerdict]) -> str:
    """One sentence for sides that have no findings and the same outcome."""
    first = verdicts[0]
    sides = listed([first.baseline, *(verdict.side for verdict in verdicts)], most=len(verdicts))
    if first.outcome == "identical":
        return f"{sides} are identical: the same runs, bit for bit."
    if first.outcome == "same":
        return f"No difference above the threshold was found between {sides}."
    if all(verdict.is_identical for verdict in verdicts):
        return f"{sides} are identical as far as they were compared."
    if not any(verdict.may_be_worse or verdict.not_compared for verdict in verdicts):
        return f"These runs rule out a regression above the threshold, but not every difference between {sides}."
    return f"These runs don't show whether {sides} differ."


def sentence(verdict: SideVerdict, *, most: int = MOST_CLAUSES) -> str:
    """The verdict on one side, with at most so many clauses each way."""
    if not verdict.stated:
        return _sentence_without_findings([verdict])
    scope = "In this run, " if verdict.seeds == 1 else ""
    if verdict.losses and verdict.has_gains_set_aside and not verdict.gains:
        return (
            f"{scope}{verdict.side} against {verdict.baseline} is undecided: a step was not tested, so its "
            f"improvements don't count. Its regressions are confirmed: it {_clauses(verdict, most)}."
        )
    claim, _ = WORDS[verdict.outcome]
    if verdict.outcome == "undecided" and (verdict.gains or verdict.losses):
        claim = "may be a trade-off against"
    return f"{scope}{verdict.side} {claim} {verdict.baseline}: it {_clauses(verdict, most)}."


def _clauses(verdict: SideVerdict, most: int) -> str:
    """What follows the `it` of a sentence: `completes 90/s, not 48/s; but it loses 7 writes, not 0`."""
    before_but, after_but = halves(verdict, most)
    text = ", and ".join(clause(finding, verdict.of) for finding in before_but)
    if after_but:
        losses_text = ", and ".join(clause(finding, verdict.of) for finding in after_but)
        text += f"; but it {losses_text}"
    elif verdict.gains and verdict.look_worse:
        text += f"; but it looks worse in {listed(verdict.look_worse, most=most)}"
    # The last clause is only possible if nothing is confirmed, or if it is an unconfirmed loss after a gain.
    ends_with_confirmed = verdict.losses or (verdict.gains and not verdict.contrary and not verdict.look_worse)
    if verdict.outcome == "undecided" and not ends_with_confirmed:
        return f"{text}, which may be chance"
    return text
