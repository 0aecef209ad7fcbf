"""Why the file of a finding gives another run than the one that was found."""

from collections.abc import Mapping
from typing import NamedTuple

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.processes.hashes import other_programs, short_hashes
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.code_digest import code_digest, plan_digest
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.run.fresh_runs import BY_HASHES, fresh_run, own_hash_seed
from splitbrain.experiments.tools.search.counterexample.finding import written_by

UNKNOWN = "either the file or the code that it runs was changed since, or that code is not deterministic"
OTHER_CODE = "the code that it runs was changed since"
UNCHANGED = "the file and the code are unchanged, but the run does not repeat"


class OtherRun(NamedTuple):
    """The reason for another run."""

    text: str
    is_unrepeatable: bool = False  # nothing was changed, so a pass does not show that the bug is gone


def why_another_run(header: Header, plan: Plan | None, programs: Mapping[str, str] | None = None) -> OtherRun | None:
    """Compare a finding's header with its plan as it is now. If nothing has changed, the plan is run again.

    Args:
        programs: as in the `Trial` of its replay.

    Returns: None for a finding of another revision, which explains any difference.
    """
    if header.revision != REVISION:
        return None
    if (other := other_programs(header.programs, short_hashes(programs or {}))) is not None:
        return OtherRun(other)
    if header.version != written_by():  # the digests of plans differ between versions
        if plan is not None and header.code_digest and code_digest(plan) != header.code_digest:
            return OtherRun(OTHER_CODE)
        return OtherRun(f"it was found by {header.version}, and this is {written_by()}")
    if plan is None or not header.file_digest:
        return OtherRun(UNKNOWN)
    is_same_code = code_digest(plan) == header.code_digest
    if plan_digest(plan) != header.file_digest:
        return OtherRun("the file was changed since" + ("" if is_same_code else ", and it runs other code"))
    if not is_same_code:
        return OtherRun(OTHER_CODE)
    if not is_repeatable(plan):
        return OtherRun("the file is unchanged, so its system was changed since or is not deterministic")
    if not header.code_digest:
        return OtherRun("the experiment is the same, so splitbrain itself or the recorded digest was changed since")
    try:
        return OtherRun(f"{UNCHANGED}: {_cause(header, plan)}", is_unrepeatable=True)
    except FabricError:
        return OtherRun(UNCHANGED, is_unrepeatable=True)


def _cause(header: Header, plan: Plan) -> str:
    """Why unchanged code gives another run. Raises FabricError."""
    run = fresh_run(plan, header.hash_seed or "1")
    if run.inputs:
        return ". ".join(run.inputs)
    if not header.hash_seed:
        return f"probably {BY_HASHES}"
    is_found_run = run.digest == header.digest if header.digest else header.violation in run.violated
    if is_found_run and header.hash_seed != own_hash_seed():
        return f"{BY_HASHES}. PYTHONHASHSEED={header.hash_seed} repeats the run that was found"
    return run.hidden_state()
