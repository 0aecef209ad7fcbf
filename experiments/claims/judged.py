"""What was measured of a claim, on each fabric, and the verdict on it."""

from collections.abc import Mapping, Sequence
from importlib import import_module

import msgspec

from splitbrain.experiments.claims.runs import Runs
from splitbrain.experiments.claims.table import Claim
from splitbrain.experiments.judge import judge_group
from splitbrain.experiments.judge.claims import JudgedClaim, Word, judge_claims


class JudgedRow(msgspec.Struct, frozen=True, kw_only=True):
    """A row of the table of claims."""

    id: str
    says: str
    experiment: str
    statements: dict[str, tuple[JudgedClaim, ...]]  # fabric -> the text's statements, each with its measurement
    unmet: tuple[str, ...] = ()  # expectations that did not hold: fabric and line

    @property
    def verdict(self) -> Word:
        """Over all statements and fabrics: `disagrees` if any does, else `unjudged` if any is, else `holds`."""
        words = {one.verdict for found in self.statements.values() for one in found}
        return "disagrees" if "disagrees" in words else "holds" if words == {"holds"} else "unjudged"

    @property
    def words(self) -> str:
        """How many of the statements hold, on all fabrics that were asked."""
        held = [all(one.verdict == "holds" for one in same) for same in zip(*self.statements.values(), strict=False)]
        return "holds" if held and all(held) else f"{sum(held)} of {len(held)} hold"

    @property
    def ok(self) -> bool:
        """Whether the runs give the verdicts that their files declare, which may be `disagrees`."""
        found = [one for statements in self.statements.values() for one in statements]
        return bool(found) and all(one.as_declared for one in found) and not self.unmet

    @property
    def because(self) -> str:
        """Why the verdict is not `holds`, or why the row is not ok."""
        reasons = [f"{line} does not hold" for line in self.unmet]
        for fabric, statements in self.statements.items():
            for one in statements:
                if not one.as_declared:
                    reasons.append(f"{one.says}: {one.verdict} on {fabric}, not {one.declared}")
                elif one.verdict == "disagrees":
                    reasons.append(one.because)
        if not any(self.statements.values()):
            reasons.append("no run has been judged")
        return "; ".join(dict.fromkeys(reasons))


def judge_row(claim: Claim, found: Mapping[str, Sequence[Runs]]) -> JudgedRow:
    """Judge a claim.

    Args:
        found: fabric -> the runs of each experiment.
    """
    statements = {}
    unmet = []
    for fabric, groups in found.items():
        judged = [one for runs in groups for one in judge_claims(runs)]
        statements[fabric] = (*_own_statements(claim, groups[0]), *(one for one in judged if one.id == claim.id))
        for runs in groups:
            unmet += [f"{fabric}: {line}" for line in _unmet(runs)]
    return JudgedRow(
        id=claim.id, says=claim.says, experiment=claim.experiment, statements=statements, unmet=tuple(unmet)
    )


def _own_statements(claim: Claim, runs: Runs) -> Sequence[JudgedClaim]:
    """The statements that a claim's own function makes from its runs."""
    if not claim.statements:
        return ()
    module, _, name = claim.statements.partition(":")
    found: Sequence[JudgedClaim] = getattr(import_module(f"{__package__}.{module}"), name)(claim.id, runs)
    return found


def _unmet(runs: Runs) -> list[str]:
    """The expectations that did not hold, in single runs or between them."""
    alone = [line.text for _, summary in runs for line in summary.expect if line.holds is False]
    together = [line.text for line in judge_group(runs) if line.holds is False]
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
        "verdict": row.verdict,
        "because": row.because,
        "command": f"splitbrain run {row.experiment}",
        "ok": row.ok,
        "statements": msgspec.to_builtins(row.statements),
        "unmet": list(row.unmet),
    }


def _measured(claim: JudgedClaim | None) -> object:
    """What a fabric has measured; None if nothing."""
    if claim is None or claim.verdict == "unjudged":
        return None
    if claim.shown_by:
        return claim.verdict == "holds"
    return {"median": claim.measured, "low": claim.low, "high": claim.high, "runs": claim.runs}
