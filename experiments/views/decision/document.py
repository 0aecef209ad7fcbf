"""A decision as plain values, for the key `decision` of the JSON."""

from math import isfinite
from typing import Any

from splitbrain.experiments.results.decision.budget import Budget, Count
from splitbrain.experiments.results.decision.decision import Decision, JudgedDesign, Result, RunResult
from splitbrain.experiments.views.decision.words import decision_sentence, value_text


def decision_record(decision: Decision) -> dict[str, Any]:
    return {"sentence": decision_sentence(decision), "designs": list(map(_design_record, decision.designs))}


def _design_record(design: JudgedDesign) -> dict[str, Any]:
    return {
        "design": design.name,
        "meets": design.is_accepted,
        "expectations": [_result_record(text, result) for text, result in design.results.items()],
        "checks": [result.headline for result in design.other_results],
    }


def _result_record(text: str, result: Result) -> dict[str, Any]:
    worst = result.worst
    return {
        "text": text,
        "holds": result.holds,
        "value": worst.value if worst.value is not None and isfinite(worst.value) else None,
        "value_text": value_text(result),
        **_run_record(worst),
        "missed_scenarios": list(result.missed_scenarios),
        "budget": _budget_record(result.budget, result.spender) if result.budget and result.spender else None,
    }


def _run_record(result: RunResult) -> dict[str, Any]:
    return {"run": result.run.summary.run, "seed": result.run.plan.seed, "scenario": result.scenario or None}


def _budget_record(budget: Budget, spender: RunResult) -> dict[str, Any]:
    periods = []
    for period in budget.periods:
        spans_ms = [list(span_ms) for span_ms in period.spans_ms]
        periods.append({"title": period.title, "spans_ms": spans_ms, **_count_record(budget, period.counted)})
    return {
        **_run_record(spender),
        "unit": budget.unit,
        "allowed": budget.allowed,
        **_count_record(budget, budget.whole),
        "is_approximate": budget.is_approximate,
        "periods": periods,
    }


def _count_record(budget: Budget, count: Count) -> dict[str, float | None]:
    return {"bad": count.bad, "total": count.total, "used": budget.used_share(count)}
