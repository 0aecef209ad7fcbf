"""Upgrades a stored run to today's format as it is read. That happens in memory: stored files are never rewritten.

Only the functions that read a run import this package. Each file lists what the older formats of one part lack:

plan.py       drops removed settings, adds those of `absent_settings.py`, and renames a metric
summary.py    completes the summary, when that is first used
recording.py  completes the faults and the facts that checkers read
classes.py    describes the user's classes if `classes.json` is missing

`summary.py` measures, so it lies above `overview`. The others lie beside `store`. They are imported only if a run needs
them, which the functions here decide.
"""

import re
from typing import TYPE_CHECKING

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.store.origin import ENGINE

if TYPE_CHECKING:
    from splitbrain.experiments.define.plan import Plan
    from splitbrain.experiments.results.store import StoredRun, Summary

REMOVED_KEY = re.compile(f'"({"|".join(ALWAYS)})":'.encode())
NO_ROUTING = b'"routing": null'
OLD_METRIC = b"unanswered"


def is_plan_current(plan: Plan, data: bytes) -> bool:
    """Whether a plan that was decoded from `data` needs no upgrade."""
    return plan.revision == REVISION and not (REMOVED_KEY.search(data) or NO_ROUTING in data or OLD_METRIC in data)


def is_summary_current(summary: Summary) -> bool:
    """Whether a summary needs no upgrade. Every older format has old metrics, outdated harms, or none."""
    has_harms = summary.effects is not None and summary.impact is not None and not summary.impact.is_outdated
    return has_harms and not summary.has_old_metrics


def is_recording_current(run: StoredRun) -> bool:
    """Whether a run's recording needs no upgrade."""
    return run.plan.revision == REVISION and run.origin.engine == ENGINE
