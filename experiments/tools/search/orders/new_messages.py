"""Takes the messages that a short order has just sent."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.run import OrderRun

MOST_AT_ONCE = 200  # since a client and a server may answer each other without end


class NewMessages:
    """Messages from and to clients arrive at once, except redirects, so that no client retries."""

    def __init__(self, run: OrderRun) -> None:
        self._run, self._servers = run, run.subject.topology.server_count
        self._taken = 0  # how many of the run's messages
        self.replies = 0  # that clients have received
        self.leader: NodeId | None = None  # that the last redirect has named

    def take(self) -> list[Sent]:
        """Deliver the clients' messages since the last call, and return those between servers."""
        all_sent, servers, new = self._run.order.sent, self._servers, []
        for _ in range(MOST_AT_ONCE):
            if self._taken == len(all_sent):
                break
            sent = all_sent[self._taken]
            self._taken += 1
            step = sent.delivery
            if step.node < servers and step.sender < servers:
                new.append(sent)
            elif type(sent.message) is Redirect:
                self.leader = sent.message.leader
            elif step.node in self._run.loop.nodes:
                self.replies += step.node >= servers
                self._run.deliver(sent)
        return new
