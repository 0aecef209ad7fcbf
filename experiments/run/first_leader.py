"""Finds the region of a run's first leader. The seed chooses it, and it often decides the result."""

from splitbrain.chaos.roles import ServiceRoles, meant_by_role
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.leadership import Belief, beliefs, by_group


def first_leader(run: Recording) -> str:
    """The region of the leader at the end of the warm-up, or else of the next one; "" with none, or several."""
    held = beliefs_by_service(run)
    meant = meant_by_role(ServiceRoles(name, len(nodes), name in held) for name, nodes in run.topology.services.items())
    if len(meant) != 1:
        return ""
    later = [belief for belief in held[meant[0].name] if belief.end_ns > run.warm_up_ns]
    if not later:
        return ""
    present = (belief for belief in later if belief.start_ns <= run.warm_up_ns)
    leader = max(present, key=lambda belief: belief.term, default=later[0])  # a deposed leader may not know it yet
    return run.topology.regions[leader.node]


def beliefs_by_service(run: Recording) -> dict[str, list[Belief]]:
    """The intervals in which a server believed that it led, for each service with any; empty with many groups."""
    held: dict[str, list[Belief]] = {service: [] for service in run.topology.services}
    for belief in beliefs(run.events, run.end_ns):
        held[run.topology.service_of(belief.node)].append(belief)
    return {service: own if len(by_group(own)) == 1 else [] for service, own in held.items() if own}
