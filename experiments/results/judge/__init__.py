"""Computes the verdicts on a run, on a group of runs, and on claims from texts.

Start with `judge.py`. `verdicts.py` runs the checkers, `claims.py` compares claims with measurements, and
`group.py` decides whether a group is ok. `step_records.py` says what became of each step of the schedule. It
uses `expanded_steps.py` (how often a step is due), `shortfalls.py` and `unmeasured_steps.py` (turns that went wrong),
`unreached_steps.py`, `undrawn_steps.py` and `waiting_steps.py` (turns that did not come), and `unkeyed_steps.py`
(events that name no step).
"""

from splitbrain.experiments.results.judge.judge import Judged, judge_run, named_checkers

__all__ = ["Judged", "judge_run", "named_checkers"]
