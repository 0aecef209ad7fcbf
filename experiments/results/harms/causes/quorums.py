"""What a service without a leader can do, as a store with quorums: whether enough of its servers reach each other."""

from collections.abc import Callable
from functools import partial

from splitbrain.actors.settings import settings_from
from splitbrain.actors.state.configuration import Configuration
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.harms.causes.conditions import Ability, Condition, Nodes


class Quorums:
    """The quorums of one service. It may need none, as a stateless service does."""

    def __init__(self, plan: Plan, recording: Recording, part: ServicePlan) -> None:
        self._plan = plan
        self._topology = recording.topology
        self._part = part
        self._system = system_in_plan(plan, part.system)
        self._servers = recording.topology.services[part.name]
        self._is_quorum: Callable[[Nodes], bool] | None = None  # of the servers that one reaches; None: it needs none
        known = recording.known_of.get(part.name)
        if known and known.has_voters:
            self._servers = known.deciders
            self._is_quorum = partial(known.quorum_system.commits, Configuration(known.deciders))
        elif known and known.quorums:
            # A workload can do something while it has the smaller of its quorums, and every workload must be able to.
            size = max(min(quorum.r, quorum.w) for quorum in known.quorums.values())
            self._is_quorum = (lambda reached: len(reached) >= size) if size else None

    def under(self, condition: Condition, *, has_first_ring: bool) -> Ability:
        """What the service can do under a condition.

        A store on a ring is judged key by key, but only while it has its first ring, since the owners of the keys are
        not known after that. In all other cases it is enough that any server reaches a quorum.
        """
        up = frozenset(self._servers) - condition.silent
        if self._is_quorum is None:
            return Ability(answering=up if self._system.any_server else None)
        if len(up) == len(self._servers) and not condition.cuts:
            return Ability(answering=up)
        if has_first_ring and (ability := self._on_ring(condition)):
            return ability
        is_enough = any(self._is_quorum(condition.reached_by(server, self._servers)) for server in up)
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
