"""How the search space of servers in virtual time differs from that of emulated nodes."""

from collections.abc import Mapping

from splitbrain.experiments.define.spec.final_phase import has_final
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import systems_of, workloads_of
from splitbrain.experiments.define.spec.real_checks import has_roles
from splitbrain.experiments.tools.search.hunt.failpoint_faults import fails_calls
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace

SOME_ANSWERED = "availability > 0"  # a hunt in which no run satisfies it has tested nothing
NO_ERRORS = "no fault fails a system call; to find ignored errors, add failed_fsync, disk_full or failed_call to chaos"
CALM_SHARE = 0.25  # of a run without final reads, in which clients get to see what the faults have done


def for_servers(space: SearchSpace, file: ExperimentFile, sets: Mapping[str, str]) -> tuple[SearchSpace, list[str]]:
    """The search space with a calm end, and with leaders as targets only if a probe can tell them."""
    if "calm" not in file.hunt.model_fields_set and not has_final(file) and not space.calm_ns:
        space = space._replace(calm_ns=int(space.duration_ns * CALM_SHARE))
    if any(workloads_of(file)):
        space = space._replace(sometimes=(*space.sometimes, SOME_ANSWERED))
    notes = [] if not space.kinds or any(map(fails_calls, space.kinds)) else [NO_ERRORS]
    return space._replace(elects=any(map(has_roles, systems_of(file).values()))), notes
