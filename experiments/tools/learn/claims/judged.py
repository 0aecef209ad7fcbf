"""Judges a claim: its measurements on each fabric, and the verdict on it."""

from collections.abc import Iterator, Mapping, Sequence
from importlib import import_module

import msgspec

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.results.judge.claims import (
    JudgedClaim,
    Kind,
    Word,
    combined,
    judge_claims,
    unmeasured,
    variants_claimed,
)
from splitbrain.experiments.results.judge.group import GroupJudgement, judgement_of
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.tools.learn.claims.runs import Lost, Runs
from splitbrain.experiments.tools.learn.claims.table import Claim
from splitbrain.experiments.views.overview.claim_words import claim_word


class JudgedRow(msgspec.Struct, frozen=True, kw_only=True):
    """A row of the table of claims."""

    id: str
    says: str
    experiment: str
    statements: dict[str, tuple[JudgedClaim, ...]]  # fabric -> its statements, each with its measurement
    unmet: tuple[str, ...] = ()  # expectations that did not hold: fabric and line
    lost: tuple[Lost, ...] = ()
    undecided: tuple[str, ...] = ()  # why a group is not ok although nothing failed, such as an unknown check

    @property
    def verdict(self) -> Word:
        """Over all statements and fabrics: `disagrees` if any does, else `holds` if all do and no run is lost."""
        word = combined(statement.verdict for statements in self.statements.values() for statement in statements)
        return "unjudged" if self.lost and word == "holds" else word

    @property
    def headline_verdict(self) -> Word:
        """The verdict on `says`, on all fabrics: by the statements marked `headline`, or by all if none is."""
        every = [statement for statements in self.statements.values() for statement in statements]
        return combined(
            statement.verdict for statement in [statement for statement in every if statement.headline] or every
        )

    def of_kind(self, kind: Kind) -> list[dict[str, JudgedClaim]]:
        """The statements of one kind, each by fabric."""
        every = (dict(zip(self.statements, same, strict=True)) for same in zip(*self.statements.values(), strict=False))
        return [same for same in every if any(statement.kind == kind for statement in same.values())]

    @property
    def words(self) -> str:
        """How many of the statements hold on every fabric that was run, as text."""
        held = [
            all(statement.verdict == "holds" for statement in same)
            for same in zip(*self.statements.values(), strict=False)
        ]
        return "holds" if held and all(held) and not self.lost else f"{sum(held)} of {len(held)} hold"

    @property
    def text_words(self) -> str:
        """Like `words`, but only for the statements that the source text itself makes."""
        held = [combined(statement.verdict for statement in same.values()) == "holds" for same in self.of_kind("text")]
        return f"{sum(held)} of {len(held)} hold"

    @property
    def ok(self) -> bool:
        """Whether the runs give the verdicts that their files declare, which may be `disagrees`."""
        every = [statement for statements in self.statements.values() for statement in statements]
        return (
            bool(every)
            and all(statement.as_declared for statement in every)
            and not (self.unmet or self.undecided or self.lost)
        )

    @property
    def because(self) -> str:
        """Why the verdict is not `holds`, or why the row is not ok."""
        reasons = [f"{line.removesuffix(' is valid')} failed" for line in self.unmet] + list(self.undecided)
        if self.lost:
            return "; ".join((*reasons, f"runs lost: {len(self.lost)}", f"the first: {self.lost[0]}"))
        for fabric, statements in self.statements.items():
            for statement in statements:
                if not statement.as_declared:
                    found, declared = claim_word(statement.verdict), claim_word(statement.declared)
                    reasons.append(f"{statement.says}: {found} on {fabric}, not {declared}")
                elif statement.verdict == "disagrees":
                    reasons.append(statement.because)
        if not any(self.statements.values()):
            reasons.append("no run has been checked")
        return "; ".join(dict.fromkeys(reasons))


def judge_row(claim: Claim, found: Mapping[str, Sequence[Runs]], lost: Sequence[Lost] = ()) -> JudgedRow:
    """Judge a claim. A statement that needs a lost run is unjudged.

    Args:
        found: fabric -> the finished runs of each experiment, in the order of `plans_for`.
        lost: the other runs of the claim, on all fabrics.
    """
    statements = {}
    unmet, undecided = [], []
    for fabric, groups in found.items():
        judged: list[JudgedClaim] = []
        for name, runs in zip(claim.experiments, groups, strict=False):
            missing = [item.plan for item in lost if (item.plan.fabric, item.plan.experiment) == (fabric, name)]
            if name == claim.experiment:
                judged += [_unjudged(item) if missing else item for item in _custom_statements(claim, runs)]
            judged += [item for item in _statements(runs, missing) if item.id == claim.id]
            group = judgement_of(runs, is_whole=not missing)
            if failed := _failed(runs, group):
                unmet += [f"{fabric}: {line}" for line in failed]
            elif not group.ok:
                undecided += [f"{fabric}: {line}" for line in _undecided(runs, group)]
        statements[fabric] = tuple(judged)
    return JudgedRow(
        id=claim.id,
        says=claim.says,
        experiment=claim.experiment,
        statements=statements,
        unmet=tuple(unmet),
        lost=tuple(lost),
        undecided=tuple(undecided),
    )


def _statements(runs: Runs, missing: Sequence[Plan]) -> Iterator[JudgedClaim]:
    """The statements of an experiment's file, also those whose runs are all lost."""
    if not missing:
        yield from judge_claims(runs)
        return
    plans = [*(plan for plan, _ in runs), *missing]
    judged = {
        (statement.id, statement.says, statement.metric, statement.shown_by): statement
        for statement in judge_claims(runs)
    }
    for statement in dict.fromkeys(claim for plan in plans for claim in plan.claims):
        needed = variants_claimed(statement)
        if not needed or any(plan.variant in needed for plan in missing):
            yield unmeasured(statement)
        elif (key := (statement.id, statement.says, statement.metric, statement.shown_by)) in judged:
            yield judged[key]


def _unjudged(statement: JudgedClaim) -> JudgedClaim:
    return msgspec.structs.replace(statement, verdict="unjudged")


def _custom_statements(claim: Claim, runs: Runs) -> Sequence[JudgedClaim]:
    """The statements that the function named by `claim.statements` derives from the runs."""
    if not claim.statements:
        return ()
    module, _, name = claim.statements.partition(":")
    statements: Sequence[JudgedClaim] = getattr(import_module(f"{__package__}.{module}"), name)(claim.id, runs)
    return statements


def _failed(runs: Runs, group: GroupJudgement) -> list[str]:
    """The expectations and checks that did not hold, in single runs or, if none is lost, between them."""
    alone = [line.text for _, summary in runs for line in summary.expect if line.holds is False]
    alone += [
        f"{name} is valid"
        for plan, summary in runs
        for name, verdict in summary.verdicts.items()
        if verdict.valid is False and name not in named_checkers(plan)
    ]
    together = [line.text for line in group.expected if line.holds is False]
    return list(dict.fromkeys((*alone, *together)))


def _undecided(runs: Runs, group: GroupJudgement) -> list[str]:
    alone = [broken.text for _, summary in runs if not summary.ok for broken in all_broken(summary)]
    return list(dict.fromkeys((*alone, *(f"{line.text} is unknown" for line in group.unmet_expectations))))


def document_of(row: JudgedRow) -> dict[str, object]:
    """A row as JSON. `figure` and `measured` are those of the first statement; `statements` has all."""
    first = {fabric: statements[0] for fabric, statements in row.statements.items() if statements}
    statement = next(iter(first.values()), None)
    return {
        "id": row.id,
        "experiment": row.experiment,
        "says": row.says,
        "figure": statement and (statement.figure or statement.shown_by),
        "measured": {fabric: _measured(first.get(fabric)) for fabric in FABRIC_TABLE},
        "headline_verdict": row.headline_verdict,
        "verdict": row.verdict,
        "because": row.because,
        "command": f"splitbrain run {row.experiment}",
        "ok": row.ok,
        "statements": msgspec.to_builtins(row.statements),
        "unmet": list(row.unmet),
        "lost": [_lost_document(run) for run in row.lost],
    }


def _measured(claim: JudgedClaim | None) -> object:
    """The measurement of a statement on one fabric, for JSON; None if there is none."""
    if claim is None or claim.verdict == "unjudged":
        return None
    if claim.shown_by:
        return claim.verdict == "holds"
    return {"median": claim.measured, "low": claim.low, "high": claim.high, "runs": claim.runs}


def _lost_document(run: Lost) -> dict[str, object]:
    plan = run.plan
    where = {"experiment": plan.experiment, "variant": plan.variant, "place": plan.matrix}
    return {**where, "fabric": plan.fabric, "seed": plan.seed, "why": run.why}
