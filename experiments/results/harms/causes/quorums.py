"""What a service without a leader can do, as a store with quorums: whether enough of its servers reach each other."""

from splitbrain.actors.settings import settings_from
from splitbrain.actors.state.consistency import majority
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.harms.causes.conditions import Ability, Condition


class Quorums:
    """The quorums of one service. It may need none, as a stateless service does."""

    def __init__(self, plan: Plan, recording: Recording, part: ServicePlan) -> None:
        self._plan = plan
        self._topology = recording.topology
        self._part = part
        self._system = system_in_plan(plan, part.system)
        self._servers = recording.topology.services[part.name]
        self._needed = 0  # so many of the servers must reach each other
        known = recording.known_of.get(part.name)
        if known and known.has_voters:
            self._servers = known.deciders
            self._needed = majority(len(self._servers))
        elif known and known.quorums:
            self._needed = max(min(quorum.r, quorum.w) for quorum in known.quorums.values())

    def under(self, condition: Condition, *, has_first_ring: bool) -> Ability:
        """The service's ability. Only while it has its first ring is it known which servers own which keys."""
        up = frozenset(self._servers) - condition.silent
        if not self._needed:
            return Ability(answering=up if self._system.any_server else None)
        if len(up) == len(self._servers) and not condition.cuts:
            return Ability(answering=up)
        if has_first_ring and (ability := self._on_ring(condition)):
            return ability
        is_enough = any(len(condition.reached_by(server, self._servers)) >= self._needed for server in up)
        return Ability() if is_enough else Ability(lacks={"too_few_replicas"})

    def _on_ring(self, condition: Condition) -> Ability | None:
        """The ability of a Dynamo-style store, key by key; None for another service, or one with only spares."""
        from splitbrain.actors.protocols.dynamo.settings import DynamoSettings  # lazy: only a fault leads here
        from splitbrain.experiments.results.harms.causes.replicas import Replicas

        settings, settings_type = self._part.system.settings, self._system.settings_type
        if not issubclass(settings_type, DynamoSettings) or settings.get("spares", 0) >= len(self._servers):
            return None
        replicas = Replicas(self._plan, self._topology, self._part.name, settings_from(settings, settings_type))
        short_keys, coordinators = replicas.under(condition)
        if condition.silent.issuperset(self._servers) or replicas.are_all_keys(short_keys):
            return Ability(lacks={"too_few_replicas"})
        if short_keys:
            return Ability(lacks={"too_few_replicas"}, answering=coordinators, short_keys=short_keys)
        return Ability(answering=coordinators)
