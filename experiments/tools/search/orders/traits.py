"""What the orders of one seed have shown of a protocol. Seeds share nothing, so any worker may try any of them."""

from collections import Counter

from splitbrain.actors.request import Redirect
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.run import OrderRun

UNANSWERED = 5  # deliveries, after which a type of message counts as an announcement


class Traits:
    """Guesses that only guide the search: a wrong one makes some orders less likely."""

    def __init__(self) -> None:
        self.has_leader = False  # whether a server has been elected, or has redirected a client
        self.announcements: set[str] = set()  # the types of messages that are never answered, such as a commit
        self.openers: set[str] = set()  # those that begin the work on a request; they answer nothing
        self._answered: set[str] = set()
        self._unanswered: Counter[str] = Counter()

    def note_order(self, run: OrderRun) -> None:
        if not self.has_leader:
            is_redirected = any(type(sent.message) is Redirect for sent in run.order.sent)
            self.has_leader = is_redirected or run.loop.elected is not None

    def note_delivery(self, sent: Sent, caused: list[Sent]) -> None:
        """Note the messages that a server has sent when one of another server arrived."""
        name, sender = sent.delivery.name, sent.delivery.sender
        if name in self._answered:
            return
        if any(one.delivery.node == sender and one.delivery.name not in self.openers for one in caused):
            self._answered.add(name)
            self.announcements.discard(name)
        else:
            self._unanswered[name] += 1
            if self._unanswered[name] >= UNANSWERED:
                self.announcements.add(name)
