"""What was measured of a claim, on each fabric, and the verdict on it."""

from collections.abc import Iterator, Mapping, Sequence
from importlib import import_module

import msgspec

from splitbrain.experiments.claims.runs import Lost, Runs
from splitbrain.experiments.claims.table import Claim
from splitbrain.experiments.judge import judge_group, named_checkers
from splitbrain.experiments.judge.claims import (
    JudgedClaim,
    Kind,
    Word,
    combined,
    judge_claims,
    unmeasured,
    variants_claimed,
)
from splitbrain.experiments.plan import Plan


class JudgedRow(msgspec.Struct, frozen=True, kw_only=True):
    """A row of the table of claims."""

    id: str
    says: str
    experiment: str
    statements: dict[str, tuple[JudgedClaim, ...]]  # fabric -> its statements, each with its measurement
    unmet: tuple[str, ...] = ()  # expectations that did not hold: fabric and line
    lost: tuple[Lost, ...] = ()

    @property
    def verdict(self) -> Word:
        """Over all statements and fabrics: `disagrees` if any does, else `holds` if all do and no run is lost."""
        word = combined(one.verdict for found in self.statements.values() for one in found)
        return "unjudged" if self.lost and word == "holds" else word

    @property
    def headline_verdict(self) -> Word:
        """The verdict on `says`, on all fabrics: by the statements marked `headline`, or by all if none is."""
        found = [one for statements in self.statements.values() for one in statements]
        return combined(one.verdict for one in [one for one in found if one.headline] or found)

    def of_kind(self, kind: Kind) -> list[dict[str, JudgedClaim]]:
        """The statements of one kind, each by fabric."""
        every = (dict(zip(self.statements, same, strict=True)) for same in zip(*self.statements.values(), strict=False))
        return [same for same in every if any(one.kind == kind for one in same.values())]

    @property
    def words(self) -> str:
        """How many of the statements hold, on all fabrics that were asked."""
        held = [all(one.verdict == "holds" for one in same) for same in zip(*self.statements.values(), strict=False)]
        return "holds" if held and all(held) and not self.lost else f"{sum(held)} of {len(held)} hold"

    @property
    def text_words(self) -> str:
        """How many of the text's own statements hold, on all fabrics."""
        held = [combined(one.verdict for one in same.values()) == "holds" for same in self.of_kind("text")]
        return f"{sum(held)} of {len(held)} hold"

    @property
    def ok(self) -> bool:
        """Whether the runs give the verdicts that their files declare, which may be `disagrees`."""
        found = [one for statements in self.statements.values() for one in statements]
        return bool(found) and all(one.as_declared for one in found) and not self.unmet and not self.lost

    @property
    def because(self) -> str:
        """Why the verdict is not `holds`, or why the row is not ok."""
        reasons = [f"{line} does not hold" for line in self.unmet]
        if self.lost:
            return "; ".join((*reasons, f"runs lost: {len(self.lost)}", f"the first: {self.lost[0]}"))
        for fabric, statements in self.statements.items():
            for one in statements:
                if not one.as_declared:
                    reasons.append(f"{one.says}: {one.verdict} on {fabric}, not {one.declared}")
                elif one.verdict == "disagrees":
                    reasons.append(one.because)
        if not any(self.statements.values()):
            reasons.append("no run has been judged")
        return "; ".join(dict.fromkeys(reasons))


def judge_row(claim: Claim, found: Mapping[str, Sequence[Runs]], lost: Sequence[Lost] = ()) -> JudgedRow:
    """Judge a claim. A statement that needs a lost run is unjudged.

    Args:
        found: fabric -> the finished runs of each experiment, in the order of `plans_for`.
        lost: the other runs of the claim, on all fabrics.
    """
    statements = {}
    unmet = []
    for fabric, groups in found.items():
        judged: list[JudgedClaim] = []
        for name, runs in zip(claim.experiments, groups, strict=False):
            missing = [one.plan for one in lost if (one.plan.fabric, one.plan.experiment) == (fabric, name)]
            if name == claim.experiment:
                judged += [_unjudged(one) if missing else one for one in _own_statements(claim, runs)]
            judged += [one for one in _statements(runs, missing) if one.id == claim.id]
            unmet += [f"{fabric}: {line}" for line in _unmet(runs, whole=not missing)]
        statements[fabric] = tuple(judged)
    return JudgedRow(
        id=claim.id,
        says=claim.says,
        experiment=claim.experiment,
        statements=statements,
        unmet=tuple(unmet),
        lost=tuple(lost),
    )


def _statements(runs: Runs, missing: Sequence[Plan]) -> Iterator[JudgedClaim]:
    """The statements of an experiment's file, also those whose runs are all lost."""
    if not missing:
        yield from judge_claims(runs)
        return
    plans = [*(plan for plan, _ in runs), *missing]
    judged = {(one.id, one.says, one.metric, one.shown_by): one for one in judge_claims(runs)}
    for one in dict.fromkeys(claim for plan in plans for claim in plan.claims):
        needed = variants_claimed(one)
        if not needed or any(plan.variant in needed for plan in missing):
            yield unmeasured(one)
        elif (key := (one.id, one.says, one.metric, one.shown_by)) in judged:
            yield judged[key]


def _unjudged(one: JudgedClaim) -> JudgedClaim:
    return msgspec.structs.replace(one, verdict="unjudged")


def _own_statements(claim: Claim, runs: Runs) -> Sequence[JudgedClaim]:
    """The statements that a claim's own function makes from its runs."""
    if not claim.statements:
        return ()
    module, _, name = claim.statements.partition(":")
    found: Sequence[JudgedClaim] = getattr(import_module(f"{__package__}.{module}"), name)(claim.id, runs)
    return found


def _unmet(runs: Runs, *, whole: bool) -> list[str]:
    """The expectations and checks that did not hold, in single runs or, if none is lost, between them."""
    alone = [line.text for _, summary in runs for line in summary.expect if line.holds is False]
    alone += [
        f"{name} is valid"
        for plan, summary in runs
        for name, verdict in summary.verdicts.items()
        if verdict.valid is False and name not in named_checkers(plan)
    ]
    together = [line.text for line in judge_group(runs) if line.holds is False] if whole else []
    return list(dict.fromkeys((*alone, *together)))


def document_of(row: JudgedRow) -> dict[str, object]:
    """A row as JSON. `figure` and `measured` are those of the first statement; `statements` has all."""
    first = {fabric: found[0] for fabric, found in row.statements.items() if found}
    one = next(iter(first.values()), None)
    return {
        "id": row.id,
        "experiment": row.experiment,
        "says": row.says,
        "figure": one and (one.figure or one.shown_by),
        "measured": {fabric: _measured(first.get(fabric)) for fabric in ("sim", "ray")},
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
    """What a fabric has measured; None if nothing."""
    if claim is None or claim.verdict == "unjudged":
        return None
    if claim.shown_by:
        return claim.verdict == "holds"
    return {"median": claim.measured, "low": claim.low, "high": claim.high, "runs": claim.runs}


def _lost_document(run: Lost) -> dict[str, object]:
    plan = run.plan
    where = {"experiment": plan.experiment, "variant": plan.variant, "place": plan.matrix}
    return {**where, "fabric": plan.fabric, "seed": plan.seed, "why": run.why}
