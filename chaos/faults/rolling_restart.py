"""Rolling restart: one node after another is restarted, as when a new version is rolled out."""

from functools import partial
from random import Random
from typing import ClassVar

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, SECOND, DurationNs, Target
from splitbrain.chaos.fault import Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.chaos.planned_stop import restart_draining
from splitbrain.chaos.rollout import Rollout
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.fault_description import BuiltInWording


class RollingRestart(Rollout, frozen=True):
    """Restart `nodes` one by one, in the order in which they are listed.

    Each server drains, stays down for `down`, and restarts. The next server follows `pause` after this one is ready,
    which for a replica means that it has caught up. For example, `nodes: [not leader, leader]` restarts the leader
    last. If a server never becomes ready, or the time runs out, the remaining servers are not restarted, and a note in
    the result reports that.

    With `stop: kill` or `stop: crash`, the step waits neither for a drain nor for the server to catch up. The next
    restart always waits while other faults keep the maximum number of servers down.
    """

    effects: ClassVar = ("restart",)
    stops: ClassVar = True
    ends_with_its_moves: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="a rolling restart of {nodes} begins")

    nodes: Target
    down_ns: DurationNs = 500 * MS
    pause_ns: DurationNs = 2 * SECOND

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = self.servers_in_order(resolve, self.nodes), Heals()
        heals.begin(partial(restart_draining, control, nodes))

        def stop(node: NodeId) -> Heal:
            return heals.begin(self.take_down(control, node))

        moves = self.in_turn(control, resolve, nodes, stop, down_ns=self.down_ns, pause_ns=self.pause_ns)
        return Injected(nodes, f"{','.join(map(control.topology.name, nodes))} one by one", heals.end, moves=moves)

    def moves_ns(self, hit: int) -> int:
        return hit * (self.down_ns + self.pause_ns)
