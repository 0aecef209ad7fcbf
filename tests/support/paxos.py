"""Single-decree Paxos (Lamport, "Paxos made simple", 2001). A request proposes its value, and gets the chosen one."""

from typing import ClassVar

from splitbrain.actors.client import Reply, Request
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor


class Prepare(Message, frozen=True):
    ballot: int


class Promise(Message, frozen=True):
    ballot: int
    vote: tuple[int, int] | None


class Accept(Message, frozen=True):
    ballot: int
    value: int


class Accepted(Message, frozen=True):
    ballot: int
    value: int


class Paxos(Actor):
    def start(self):
        facts = self.node.load().facts
        self.promised, self.vote = facts.get("promised", 0), facts.get("vote")
        self.ballot = self.asked = self.chosen = None
        self.promises, self.voters = {}, set()

    def to_all(self, message):
        for peer in self.node.peers:
            self.node.send(peer, message)

    def on_request(self, client, request):
        self.ballot = (self.promised // 10 + 1) * 10 + self.node.id
        self.asked, self.promises, self.voters = (client, request.command), {}, set()
        self.to_all(Prepare(self.ballot))

    def on_prepare(self, proposer, prepare):
        if prepare.ballot > self.promised:
            self.promised = prepare.ballot
            self.node.save(promised=self.promised)
            self.node.send(proposer, Promise(prepare.ballot, self.vote))

    def on_promise(self, acceptor, promise):
        if promise.ballot == self.ballot and self.promises is not None:
            self.promises[acceptor] = promise.vote
            if len(self.promises) > len(self.node.peers) / 2:
                votes, self.promises = [vote for vote in self.promises.values() if vote], None
                self.to_all(Accept(self.ballot, max(votes)[1] if votes else self.asked[1].value))

    def on_accept(self, proposer, accept):
        if accept.ballot >= self.promised:
            self.promised, self.vote = accept.ballot, (accept.ballot, accept.value)
            self.node.save(promised=self.promised, vote=self.vote)
            self.node.send(proposer, Accepted(accept.ballot, accept.value))

    def on_accepted(self, acceptor, accepted):
        if accepted.ballot == self.ballot:
            self.voters.add(acceptor)
            if len(self.voters) > len(self.node.peers) / 2:
                assert self.chosen in (None, accepted.value), "one value is chosen"
                self.chosen, self.ballot = accepted.value, None
                client, command = self.asked
                self.node.send(client, Reply(command.process, command.serial, None, self.chosen))

    def check_with_peers(self, peers):
        assert len({peer.chosen for peer in peers.values()} - {None}) <= 1, "one value is chosen"

    handlers: ClassVar = {
        Request: on_request,
        Prepare: on_prepare,
        Promise: on_promise,
        Accept: on_accept,
        Accepted: on_accepted,
    }


class ForgetsVote(Paxos):
    def start(self):
        super().start()
        self.vote = None
