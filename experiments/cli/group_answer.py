"""The JSON result of a command that ran several runs."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from splitbrain.experiments.cli.output import Case
from splitbrain.experiments.judge import judge_group
from splitbrain.experiments.judge.claims import JudgedClaim, judge_claims
from splitbrain.experiments.plan.scenarios import scenario_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.store.summary import GroupExpected

if TYPE_CHECKING:
    from splitbrain.experiments.survival.table import Survival


class GroupJudgement(NamedTuple):
    """The result of judging a group's runs as a whole."""

    expected: Sequence[GroupExpected]
    claims: Sequence[JudgedClaim]
    ok: bool
    is_whole: bool = True  # False if it lacks runs, and so was not judged

    @property
    def is_met(self) -> bool:
        """Whether the group's own expectations and claims are met, even if some of its runs are not ok."""
        holds = all(line.holds is True for line in self.expected)
        return self.is_whole and holds and all(claim.as_declared for claim in self.claims)


def judged_together(done: Sequence[Finished], *, whole: bool) -> GroupJudgement:
    """Judge the runs of a group as a whole. An incomplete group is never ok."""
    if not whole:
        return GroupJudgement((), (), ok=False, is_whole=False)
    judged = [(run.plan, run.summary) for run in done]
    expected, claims = judge_group(judged), judge_claims(judged)
    ok = all(run.summary.ok for run in done) and all(line.holds is True for line in expected)
    return GroupJudgement(expected, claims, ok and all(claim.as_declared for claim in claims))


def group_cases(together: GroupJudgement) -> Iterator[Case]:
    """A test case for each expectation and claim of a group."""
    from splitbrain.experiments.overview.broken import Broken
    from splitbrain.experiments.overview.check_results import result_word  # lazy: --json output needs no words
    from splitbrain.experiments.overview.claim_words import measured_text, verdict_text
    from splitbrain.experiments.overview.measured import judged_by

    for line in together.expected:
        broken = Broken(f'the expectation "{line.text}"', result_word(line.holds), judged_by(line, {}))
        yield Case(line.text, () if line.holds is True else [broken.text])
    for claim in together.claims:
        problem = f'the claim "{claim.says}": {verdict_text(claim)}; measured: {measured_text(claim)}'
        yield Case(f"claim {claim.id}", () if claim.as_declared else [problem])


def survival_in(done: Sequence[Finished]) -> "Survival | None":
    """The table of designs under scenarios, if these runs have one."""
    if not done or not scenario_of(done[0].plan):
        return None
    from splitbrain.experiments.survival.builder import survival_of  # lazy: most groups have no scenarios

    return survival_of((run.plan, run.summary) for run in done)


def table_cases(done: Sequence[Finished]) -> Iterator[Case]:
    """A test case whose output is the table of scenarios, if there is one. The cases of the runs fail."""
    if table := survival_in(done):
        from splitbrain.experiments.survival.markdown import markdown_lines  # lazy: most groups have no scenarios

        yield Case("the table of scenarios", (), output="\n".join(markdown_lines(table)))


def group_document(done: Sequence[Finished], group: str, together: GroupJudgement) -> dict[str, Any]:
    """What `--json` prints of a group."""
    return {
        "runs": [run.summary.contract() for run in done],
        "group": group,
        "expect": msgspec.to_builtins(together.expected),
        "claims": msgspec.to_builtins(together.claims),
        "ok": together.ok,
    } | ({"scenarios": table.to_json()} if (table := survival_in(done)) else {})
