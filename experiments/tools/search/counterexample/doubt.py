"""Why a counterexample that does not fail is no sign of a fix."""

from typing import NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.run.rerun_notes import made_by
from splitbrain.experiments.run.trial import CRASHED, Trial
from splitbrain.experiments.tools.search.counterexample.other_run import OtherRun

AFTER_A_FIX = "a fix can cause this too; if you have made one and a new hunt finds nothing, delete the file"
HUNT_AGAIN = "hunt again, and if that finds nothing, delete the file"


class Doubt(NamedTuple):
    """Two clauses for the user."""

    reason: str
    remedy: str = AFTER_A_FIX


def doubt_of_revision(header: Header) -> Doubt | None:
    """The doubt on any pass of a finding of another revision."""
    if not header.violation or header.revision == REVISION:
        return None
    return Doubt(f"a pass proves nothing, because the finding was {made_by(header.revision)}", HUNT_AGAIN)


def doubt_of(header: Header, trial: Trial, plan: Plan | None, other: OtherRun | None) -> Doubt | None:
    """Why a run without the violation has not tested for it; None if it has."""
    violation = header.violation
    left = trial.unfollowed and f"the replay can't follow the counterexample: {trial.unfollowed.reason}"
    if other is not None and other.is_unrepeatable:
        return Doubt(left or "it did not fail this time", "make the code deterministic, and hunt again")
    if violation and CRASHED in trial.violated:
        return Doubt(left or "an exception has ended the replay early", "fix the exception first")
    if doubt := doubt_of_revision(header):
        return doubt
    if left:
        return Doubt(left)
    if violation in trial.unknown:
        return Doubt(f"{violation} is unknown in the replay: {trial.unknown[violation]}")
    if plan is not None and violation not in ("", CRASHED, *trial.decided, *plan.expect):
        return Doubt(f"the replay does not check {violation}", "add it to the file's checks, or delete the file")
    return None
