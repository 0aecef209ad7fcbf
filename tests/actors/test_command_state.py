"""After every short sequence of events, a command that a handler may have seen does not fail definitely.

The oracle only counts the requests that a client has sent, and the refusals that it got for them.
"""

import pytest
from msgspec.structs import replace
from support.fabrics.fake_node import FakeNode, tell
from support.fabrics.scenario import client_pool

from splitbrain.actors.client import Client
from splitbrain.actors.history import Return
from splitbrain.actors.load import Load
from splitbrain.actors.protocols.raft.like_etcd.client import EtcdLikeClient
from splitbrain.actors.refusals import ConnectionRefused, ConnectionReset
from splitbrain.actors.request import Redirect, Reply, Request, WrongIncarnation
from splitbrain.actors.routing import Routing
from splitbrain.actors.settings import MS
from splitbrain.actors.workload import Retry
from splitbrain.experiments.measure.workloads.register import Register

TIMEOUT_NS = 80 * MS  # within the pause that follows a refused retry, so that few events lead to each error
REFUSED = ConnectionRefused(0, 1)
TIMER = (None, None)


class InParts(Client):
    """Each answer leads to a further request of the same command."""

    def end(self, slot, error, value):
        if error is None:
            self.ask(slot, slot.target)
        else:
            super().end(slot, error, value)


InParts._may_send_unseen = False  # like a built-in client; no refusal is definite for a user's


class OneCommand:
    """A client with one command, after some events. An event is (server, message), or the next timer."""

    def __init__(self, kind, settings, servers, events):
        self.node = FakeNode(servers, servers=servers, clients=1)
        self.client = kind(self.node, settings)
        self.client.start()
        self.node.clock_ns += 1  # the workload's time is over, so no other command begins
        self.answered, self.refusals = [], 0
        for event in events:
            self.take(*event)

    def take(self, server, message):
        if message is None:
            self.node.fire(self.client, min(self.node.timers, key=self.node.timers.get))
            return
        self.refusals += message == REFUSED
        if not isinstance(message, ConnectionReset | Load):
            self.answered.append(server)
        tell(self.client, server, message)

    def unanswered(self):
        servers = [server for server, _ in self.node.sent(Request)]
        for server in self.answered:
            servers.remove(server)
        return sorted(servers)

    def may_be_seen(self):
        return len(self.node.sent(Request)) > self.refusals

    def next_events(self):
        if self.node.emitted(Return):
            return []
        answers = [REFUSED, replace(REFUSED, is_only_copy=False), Reply(0, 1, None, None)]
        answers += [WrongIncarnation(0, 1, None, 1), *(Redirect(0, 1, leader) for leader in (None, *self.node.peers))]
        return [
            TIMER,
            (0, Load(reconnect=True)),
            *((server, ConnectionReset()) for server in self.node.peers),
            *((server, answer) for server in sorted(set(self.unanswered())) for answer in answers),
        ]

    def state(self):
        return repr((self.client.state(), self.node.clock_ns, self.node.timers, self.unanswered(), self.may_be_seen()))

    def result(self):
        """How the command ends if no more messages arrive."""
        while not self.node.emitted(Return):
            self.take(*TIMER)
        (result,) = self.node.emitted(Return)
        return result


def check_sequences(kind, function, attempts, choose, *, servers, length):
    """Check all sequences up to a length, but extend only one of those that lead to the same state."""
    retry, routing = Retry(attempts=attempts, after_ns=40 * MS), Routing(choose=choose)
    workload = Register(clients=1, mix={function: 1.0}, timeout_ns=TIMEOUT_NS, retry=retry, routing=routing)
    settings = client_pool(workload, stop_after_ns=1).settings
    sequences, states, errors = [()], set(), set()
    for events in sequences:
        command = OneCommand(kind, settings, servers, events)
        if len(events) < length and (state := command.state()) not in states:
            states.add(state)
            sequences.extend((*events, event) for event in command.next_events())
        result = command.result()
        assert not (result.outcome == "fail" and command.may_be_seen()), events
        assert command.node.clock_ns <= TIMEOUT_NS, events
        errors.add(result.error)
    assert errors >= {"connection-refused", "connection-reset", "no-leader", "timed-out"}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("kind", "function", "attempts", "servers", "length"),
    [
        (Client, "write", 1, 2, 3),
        (Client, "read", 1, 2, 3),
        (InParts, "write", 2, 1, 4),
        (EtcdLikeClient, "write", 1, 1, 4),
    ],
)
def test_a_command_fails_only_if_all_its_requests_were_refused(kind, function, attempts, servers, length):
    check_sequences(kind, function, attempts, "nearest", servers=servers, length=length)


@pytest.mark.slow
@pytest.mark.sampled(every=15)  # the first and the last case, which differ in each parameter
@pytest.mark.parametrize("choose", ["nearest", "session"])
@pytest.mark.parametrize("attempts", [1, 2])
@pytest.mark.parametrize("function", ["read", "write"])
@pytest.mark.parametrize("kind", [InParts, EtcdLikeClient])
def test_nor_does_it_fail_otherwise_after_longer_sequences(kind, function, attempts, choose):
    check_sequences(kind, function, attempts, choose, servers=1, length=5)
    check_sequences(kind, function, attempts, choose, servers=2, length=5)
