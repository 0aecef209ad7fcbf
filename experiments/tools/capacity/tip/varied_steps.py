"""The steps whose size a trigger sets, and whether a run has tested them.

`splitbrain run` excuses a step that has `allow_empty`, or that chance has passed over. A search can't: such a run says
nothing about the step's size.
"""

from collections.abc import Collection, Iterable

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.judge.expanded_steps import expanded_steps
from splitbrain.experiments.results.store.summary import StepRecord


def varied_places(mild: Plan, worst: Plan) -> tuple[str, ...]:
    """The places of the steps in which two plans differ, and of the steps within them. A workload's size has none."""
    steps = {expanded.place: expanded.step for expanded in expanded_steps(mild)}
    differing = [expanded.place for expanded in expanded_steps(worst) if expanded.step != steps.get(expanded.place)]
    if not differing:
        return ()
    innermost = max(differing, key=len)  # the blocks around a step differ too
    return tuple(place for place in steps if f"{place}.".startswith(f"{innermost}."))


def why_untested(records: Iterable[StepRecord], places: Collection[str]) -> str:
    """Why none of the steps at these places was tested; empty if one was, or if none has a fault."""
    varied = [record for record in records if record.place in places]
    if not varied or any(map(_is_tested, varied)):
        return ""
    return varied[0].text


def _is_tested(record: StepRecord) -> bool:
    """A design that may lack a step's target, such as a leader, has survived that step at any size."""
    return not record.is_untested and (record.injected > 0 or record.outcome == "hit nobody")
