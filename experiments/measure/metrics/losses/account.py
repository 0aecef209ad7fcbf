"""Sorts the missing writes of a run by their fates, and says why there may be more losses than those."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_reads import settled, why_too_early, why_unfinished, why_unread
from splitbrain.experiments.measure.metrics.losses.items import ITEMS, UNREADABLE, Item, workloads_that_hide
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers

if TYPE_CHECKING:  # few runs miss a write
    from splitbrain.experiments.measure.metrics.losses.missing_writes import Fate, Servers

_UNFINISHED = "some final reads did not succeed; raise `final.timeout`"
_DIVERGED = "every server lacks some writes that another has, and the run does not show whose copy will last"


@dataclass
class Losses:
    """What became of the acknowledged writes of one kind of item, such as messages."""

    lost: list[Operation] = field(default_factory=list)
    overwritten: list[Operation] = field(default_factory=list)  # those of `lost` that a store dropped by design
    maybe_lost: list[Operation] = field(default_factory=list)  # all final reads lack them, but prove nothing
    lagging: list[tuple[Operation, Servers]] = field(default_factory=list)  # each with the servers that lack it
    why_unseen: str = ""  # why the reads may not show all missing writes
    why_unproven: str = ""  # why some that they do show may be lost too
    hiding_workloads: set[str] = field(default_factory=set)  # later writes may have covered some of their losses
    is_recorded: bool = False  # the servers' own record shows the losses, so they don't depend on any read

    @property
    def doubt(self) -> str:
        """Why more may be lost, with the remedy; empty if nothing suggests that."""
        return self.why_unproven or self.why_unseen

    def is_lower_bound(self, workload: str | None = None) -> bool:
        """Whether a workload, or any, may have lost more than the writes in `lost`."""
        is_hiding = workload in self.hiding_workloads if workload else bool(self.hiding_workloads)
        return is_hiding or (bool(self.doubt) and not self.is_recorded)


@once_per_history
def losses_in(run: Recording) -> dict[str, Losses]:
    """By the name of each item that a run's workloads write. It is empty if the run has no final phase."""
    written = [item for item in ITEMS if item.is_written_in(run)] if run.final else []
    if written:
        run = settled(run)
    return {item.name: _losses_of(item, run) for item in written}


def why_final_reads_may_hide(run: Recording) -> str:
    """Why a run's final reads may not show all that is missing; empty if they do."""
    return why_unread(run) or (_UNFINISHED if why_unfinished(run, final_reads(run)) else "")


def _losses_of(item: Item, run: Recording) -> Losses:
    losses = Losses(why_unseen=why_final_reads_may_hide(run))
    if item.name == "write":
        losses.hiding_workloads = set(workloads_that_hide(run))
    counted = set()
    for find_missing in item.searches:
        try:
            for write, fate in find_missing(run):
                if (write.process, write.invoke_ns) not in counted:  # these two identify an operation
                    counted.add((write.process, write.invoke_ns))
                    _add(losses, write, fate, run)
        except NoValue as reason:
            losses.why_unseen = losses.why_unseen or str(reason)
        except UNREADABLE:
            losses.why_unseen = losses.why_unseen or "a read returned a result of an unexpected shape"
    if _have_diverged(losses.lagging, run):
        losses.why_unproven = losses.why_unproven or _DIVERGED
    return losses


def _add(losses: Losses, write: Operation, fate: Fate | Servers, run: Recording) -> None:
    match fate:
        case "lost":
            losses.lost.append(write)
        case "rolled back":  # the servers' record has all losses, also those that later writes hide
            losses.lost.append(write)
            losses.is_recorded = True
            losses.hiding_workloads.discard(write.workload)
        case "overwritten":
            losses.lost.append(write)
            losses.overwritten.append(write)
        case "unknown":
            losses.maybe_lost.append(write)
            losses.why_unproven = _UNFINISHED
        case "early":
            losses.maybe_lost.append(write)
            losses.why_unproven = losses.why_unproven or why_too_early(run)
        case "waiting":
            losses.maybe_lost.append(write)
            losses.why_unproven = "consumers were still at work at the last read, so the missing messages may yet come"
        case "unread":
            losses.why_unseen = losses.why_unseen or "some keys that were written got no final read"
        case servers:
            losses.lagging.append((write, servers))


def _have_diverged(lagging: Sequence[tuple[Operation, Servers]], run: Recording) -> bool:
    """Whether no server has all that the others have, so that one of them may be a deposed primary.

    A store with quorums merges the copies of its replicas, so there it does not matter.
    """
    if not lagging:
        return False
    topology = run.topology
    lacking_by_service: dict[str, set[NodeId]] = defaultdict(set)
    for write, servers in lagging:
        lacking_by_service[topology.service_of(write.node)].update(servers)
    merging = {name for name, service in run.known_of.items() if service.quorums}
    asked = set(final_servers(run).values())
    for service, lacking in lacking_by_service.items():
        if service not in merging and asked.intersection(topology.services[service]) <= lacking:
            return True
    return False
