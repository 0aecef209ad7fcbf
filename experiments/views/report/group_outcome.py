"""Whether a group as a whole is as its file expects: its expectations and its claims, which no run stores."""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.results.judge.group import GroupJudgement, judgement_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.overview.claim_words import (
    measured_text,
    notes,
    statement_text,
    subject_text,
    unmet_lines,
    verdict_text,
)
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.elements import remark
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import signed, state_of, table

MOST_STATEMENTS = 6  # at the top of a page
MOST_LOST = 10  # runs that are named


class GroupOutcome(NamedTuple):
    """The expectations and claims of a group; none unless the runs are one whole group."""

    is_complete: bool
    lost: Sequence[str]
    judgement: GroupJudgement = GroupJudgement((), (), ok=False)

    @property
    def is_met(self) -> bool:
        return self.judgement.is_met

    @property
    def problems(self) -> list[str]:
        """A sentence on each run that is lost, and on each expectation and claim that is not met."""
        lines = [f"Lost: {line}." for line in self.lost[:MOST_LOST]]
        if len(self.lost) > MOST_LOST:
            lines.append(f"{len(self.lost) - MOST_LOST} more are lost.")
        return lines + [f"Not met: {line}." for line in unmet_lines(self.judgement)]

    def without(self, expectations: Collection[str]) -> GroupOutcome:
        """The outcome apart from the expectations with these texts."""
        others = [line for line in self.judgement.expected if line.text not in expectations]
        return self._replace(judgement=self.judgement._replace(expected=others))

    def statements(self) -> Markup | None:
        """The claims in the file's words, each with its verdict. Those that are not as declared come first."""
        claims = sorted(self.judgement.claims, key=lambda claim: claim.as_declared)
        items = [_statement(claim) for claim in claims[:MOST_STATEMENTS]]
        if rest := claims[MOST_STATEMENTS:]:
            items.append(h("li", f"and {len(rest)} more, under Checks"))
        return h("ul", items, id="statements") if items else None

    def tables(self) -> Markup | None:
        """The expectations and the claims with their values."""
        expected = verdicts.expectations(self.judgement.expected) if self.judgement.expected else None
        claims = _claims(self.judgement.claims) if self.judgement.claims else None
        return h("div", expected, claims, id="together") if expected or claims else None


def group_outcome(runs: Sequence[StoredRun], lost: Sequence[str]) -> GroupOutcome:
    """Judge the runs together, if they are all the runs of one group."""
    is_complete = not lost and all(run.state == "complete" for run in runs)
    is_one_group = len({run.origin.group for run in runs}) == 1 and len(runs) >= runs[0].origin.group_size
    if not is_complete or not is_one_group:
        return GroupOutcome(is_complete, lost)
    judgement = judgement_of((run.plan, run.stored_summary) for run in runs if run.stored_summary)
    return GroupOutcome(is_complete, lost, judgement)


def _statement(claim: JudgedClaim) -> Markup:
    style = "bad" if not claim.as_declared else "ok" if claim.verdict == "holds" else "unsure"
    verdict = h("b", verdict_text(claim), cls=f"word {style}")
    measured = h("small", ": ".join(filter(None, (subject_text(claim), measured_text(claim)))))
    return h("li", verdict, ": ", statement_text(claim), " ", measured)


def _claims(claims: Sequence[JudgedClaim]) -> Markup:
    rows: list[list[Child]] = []
    for claim in claims:
        says = statement_text(claim), map(remark, notes(claim))
        measured = measured_text(claim), h("span", subject_text(claim), cls="more")
        rows.append([claim.id, says, measured, signed(state_of(claim.as_declared), verdict_text(claim))])
    return table(["claim", "says", "measured", "verdict"], rows, stack=True)
