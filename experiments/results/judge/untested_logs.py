"""Finds the steps that waited in vain for a log line of a real server, as after a typo in the line."""

from splitbrain.actors.real.events import Logged
from splitbrain.chaos.conditions import is_about_logs
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.judge.log_search import LogSearch


def log_gaps(plan: Plan, run: Recording) -> dict[str, dict[str, bool]]:
    """A gap, as in `untested.py`, for each `when: node logs ...` of the schedule."""
    conditions = [step.when for step in plan.chaos if step.when and is_about_logs(step.when)]
    search = LogSearch(conditions)
    if conditions:
        for observed in of_kinds(run.events, Logged):
            if isinstance(observed.event, Logged) and 0 <= observed.time_ns <= run.duration_ns:
                search.add(observed.node, observed.event.line)
    met = search.met(run.topology)
    return {f"no line matched `{_escaped(condition)}`": {"": condition not in met} for condition in conditions}


def _escaped(text: str) -> str:
    """A clause is a format string, and a log line may have braces."""
    return text.replace("{", "{{").replace("}", "}}")
