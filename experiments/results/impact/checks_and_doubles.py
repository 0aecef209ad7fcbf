"""The harms that follow from a summary, and need no requests: checks that did not pass, and doubles.

A *double* is a message or an event that had its effect more than once. The *usual harms* are those that a design
has without faults too. Its *calm run* is a run without faults.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.harms.severity import grave_harm, is_about_as_many, worst_first
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Harm

# By the name of each metric that counts doubles, what it counts. A metric's `harm` is a kind and an item.
_DOUBLED_ITEMS = {
    name: metric.harm[1] for name, metric in METRICS.items() if metric.harm and metric.harm[0] == "doubled"
}


def with_checks(summary: Summary, calm: Summary | None = None) -> Summary:
    """A summary whose harms begin with the checks that did not pass.

    A check is among the usual harms if the calm run has the same result. Without a calm run, it is if the run had no
    fault, or if the operations that show the failure came before the first.
    """
    impact = summary.impact
    if impact is None:
        return summary
    checks = list(_not_passed(summary))
    if calm:
        calm_results = {(harm.check, harm.is_unknown) for harm in _not_passed(calm)}
        usual = [harm for harm in checks if (harm.check, harm.is_unknown) in calm_results]
    else:
        usual = [harm for harm in checks if _is_before_faults(harm, impact.disturbed_from_ms)]
    added = [harm for harm in checks if harm not in usual]
    impact = replace(
        impact, harms=_checks_first(added, impact.harms), usual_harms=_checks_first(usual, impact.usual_harms)
    )
    return replace(summary, impact=impact)


def _checks_first(checks: list[Harm], harms: tuple[Harm, ...]) -> tuple[Harm, ...]:
    """These checks in place of any among the harms, and before the others. Whatever is unknown comes last."""
    others = [harm for harm in harms if harm.kind != "check"]
    return tuple(sorted(checks + others, key=lambda harm: harm.is_unknown))


def _not_passed(summary: Summary) -> Iterator[Harm]:
    """A harm for each check that failed, and an unknown harm for each that could not decide."""
    for name, verdict in summary.verdicts.items():
        if verdict.valid is not True:
            anomaly = summary.anomalies.get(name)
            times_ms = [step.time_ns / 1e6 for step in anomaly.steps] if anomaly else []
            yield grave_harm(
                "check",
                spans_ms=((min(times_ms), max(times_ms)),) if times_ms else (),
                check=name,
                anomaly=anomaly.title if anomaly else verdict.reason or "",
                is_expected=summary.ok and verdict.valid is False,
                is_unknown=verdict.valid is not False,
            )


def _is_before_faults(harm: Harm, fault_ms: float | None) -> bool:
    """Whether a check failed before the first fault. `fault_ms` is None if the run had no fault."""
    return fault_ms is None or any(end_ms < fault_ms for _, end_ms in harm.spans_ms)


def with_doubles(summary: Summary, calm: Summary | None = None) -> Summary:
    """A summary with a harm for each metric that counts doubles. It is unchanged if it has its doubles already.

    They are among the usual harms if the run had no fault, or if the calm run has about as many.
    """
    impact = summary.impact
    if impact is None or any(harm.kind == "doubled" for harm in (*impact.harms, *impact.usual_harms)):
        return summary
    usual_counts = {harm.item: harm.count for harm in _doubles(calm)} if calm else {}
    for harm in _doubles(summary):
        usual_count = usual_counts.get(harm.item)
        if impact.disturbed_from_ms is None or (usual_count and is_about_as_many(harm.count, usual_count)):
            impact = replace(impact, usual_harms=worst_first((*impact.usual_harms, harm)))
        else:
            impact = replace(impact, harms=worst_first((*impact.harms, harm)))
    return summary if impact is summary.impact else replace(summary, impact=impact)


def _doubles(summary: Summary) -> Iterator[Harm]:
    for name, item in _DOUBLED_ITEMS.items():
        if count := int(summary.metrics.get(name, 0)):
            yield grave_harm("doubled", count=count, item=item)
