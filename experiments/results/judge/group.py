"""Decides whether a group of runs is ok. All commands, the pages and the library call `judgement_of`.

The decision and `tip` ask `design_holds`. A group is ok only if that is true of each of its designs.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.judge.claims import JudgedClaim, judge_claims
from splitbrain.experiments.results.judge.judge import judge_group
from splitbrain.experiments.results.store.summary import GroupExpected, Summary


class GroupJudgement(NamedTuple):
    """The result of judging a group's runs as a whole."""

    expected: Sequence[GroupExpected]
    claims: Sequence[JudgedClaim]
    ok: bool
    is_whole: bool = True  # False if it lacks runs, and so was not judged

    @property
    def unmet_expectations(self) -> list[GroupExpected]:
        """Those that failed or are unknown."""
        return [line for line in self.expected if line.holds is not True]

    @property
    def unmet_claims(self) -> list[JudgedClaim]:
        """Those whose verdict is not the one that the file declares."""
        return [claim for claim in self.claims if not claim.as_declared]

    @property
    def is_met(self) -> bool:
        """Whether the group's own expectations and claims are met, even if some of its runs are not ok."""
        return self.is_whole and not self.unmet_expectations and not self.unmet_claims


def judgement_of(runs: Iterable[tuple[Plan, Summary]], *, is_whole: bool = True) -> GroupJudgement:
    """A group is ok if it is whole, each of its runs is ok, and its expectations and claims are met."""
    if not is_whole:
        return GroupJudgement((), (), ok=False, is_whole=False)
    runs = list(runs)
    judgement = GroupJudgement(judge_group(runs), judge_claims(runs), ok=False)
    return judgement._replace(ok=judgement.is_met and _hold(runs, judgement.expected))


def design_holds(runs: Sequence[tuple[Plan, Summary]]) -> bool:
    """Whether all runs of a design are ok, and meet the lines that count runs. Claims judge a text, not a design."""
    return _hold(runs, judge_group(runs))


def _hold(runs: Sequence[tuple[Plan, Summary]], expected: Sequence[GroupExpected]) -> bool:
    return all(summary.ok for _, summary in runs) and all(line.holds is True for line in expected)
