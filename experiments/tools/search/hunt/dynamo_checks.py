"""The checks that Dynamo passes in every order within its time limits. They depend on its settings."""

from collections.abc import Iterator

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import placed_in_regions, workloads_of


def guaranteed_checks(file: ExperimentFile, service: str, settings: DynamoSettings) -> Iterator[str]:
    """The checkers that no delay can make this service of a file fail."""
    yield from ("invariants", "servers-up", "values-written")
    workloads = [workload.settings for workload in workloads_of(file)]
    if settings.sync_every_ns:
        return  # crashes lose acknowledged writes
    # The time limits come from the system's settings, and don't cover the hints that a workload's own level counts.
    if settings.conflicts not in ("dvv", "dvvset") or any(getattr(each, "w", None) == "any" for each in workloads):
        return
    levels = {Dynamo.quorums_for(settings, workload, placed_in_regions(file)[service]) for workload in workloads}
    # With different levels, one workload's reads may miss another's writes.
    overlap = len(levels) == 1 and all(quorum.overlap and not quorum.forgets for quorum in levels)
    # Only a final phase lasts until a tombstone is collected, which "grace" does even if a replica has missed it.
    keeps_deletes = settings.tombstones != "grace" or file.final is None
    if overlap or settings.anti_entropy != "none":
        yield from ("writes-kept", "final-reads")
        if keeps_deletes:
            yield from ("deletes-final", "no-false-siblings")
    if overlap and keeps_deletes:
        yield from ("writes-visible", "deletes-visible")
        if settings.read_repair == "blocking" and all(2 * quorum.r > settings.replicas for quorum in levels):
            yield "context-sessions"
