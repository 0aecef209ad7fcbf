"""Systems whose bugs need time to pass, or hide in state that is easy to overlook; and right ones that look alike."""

import random
import time
from collections import defaultdict
from functools import cached_property
from typing import ClassVar

from splitbrain.actors.client import Request
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS


class Ask(Message, frozen=True):
    pass


class Grant(Message, frozen=True):
    pass


class Asks(Actor):
    """All other servers ask the first one."""

    def start(self):
        if self.node.id:
            self.node.send(0, Ask())

    def on_ask(self, sender, ask):
        pass

    def on_grant(self, sender, grant):
        pass

    def on_short(self):
        pass

    def on_long(self):
        pass

    handlers: ClassVar = {Ask: on_ask, Grant: on_grant, Request: lambda *_: None}
    timers: ClassVar = {"short": on_short, "long": on_long}


class TrustsShortTimer(Asks):
    is_buffered = is_lost = False

    def start(self):
        super().start()
        self.node.set_timer("long", 100 * MS)

    def on_ask(self, sender, ask):
        self.is_buffered = True
        self.node.set_timer("short", 20 * MS)

    def on_short(self):
        self.is_buffered = False

    def on_long(self):
        self.is_lost = self.is_buffered

    def check(self):
        assert not self.is_lost


class PostponesLongTimer(TrustsShortTimer):
    def on_ask(self, sender, ask):
        super().on_ask(sender, ask)
        self.node.set_timer("long", 100 * MS)


class Lease(Asks):
    """A lease of 100 ms, counted from the request."""

    lent_until_ns = mine_until_ns = -1

    def start(self):
        super().start()
        self.asked_ns = self.node.monotonic_ns()

    def on_ask(self, sender, ask):
        if self.node.monotonic_ns() > self.lent_until_ns:
            self.lent_until_ns = self.node.monotonic_ns() + 100 * MS
            self.node.send(sender, Grant())

    def on_grant(self, sender, grant):
        self.mine_until_ns = self.asked_ns + 100 * MS

    def check_with_peers(self, peers):
        holders = [peer for peer in peers.values() if peer.node.monotonic_ns() < peer.mine_until_ns]
        assert len(holders) < 2, f"two holders at {self.node.monotonic_ns()}"


class LeaseFromArrival(Lease):
    def on_grant(self, sender, grant):
        self.mine_until_ns = self.node.monotonic_ns() + 100 * MS


class RoundsTime(Lease):
    def on_grant(self, sender, grant):
        self.mine_until_ns = (self.node.monotonic_ns() // MS + 100) * MS


class WritesTime(Lease):
    def on_grant(self, sender, grant):
        self.name = f"lease-{self.node.now_ns()}"


class CountsUpToTime(Lease):
    def on_grant(self, sender, grant):
        while self.mine_until_ns < self.node.monotonic_ns():
            self.mine_until_ns += 100 * MS


class Votes(Asks):
    """The first server has one vote. A winner forgets that it has won when it restarts."""

    has_won = False

    def start(self):
        super().start()
        self.is_taken = self.has_voted()

    def on_ask(self, sender, ask):
        if not self.is_taken:
            self.is_taken = True
            self.node.save(voted_in=self.node.incarnation)
            self.node.send(sender, Grant())

    def has_voted(self):
        return "voted_in" in self.node.load().facts

    def on_grant(self, sender, grant):
        self.has_won = True

    def check_with_history(self, history):
        assert not self.has_won or history.setdefault("winner", self.node.id) == self.node.id


class VotesAgain(Votes):
    def has_voted(self):
        return self.node.load().facts.get("voted_in") == self.node.incarnation


class LoadsVote(Votes):
    def on_ask(self, sender, ask):
        self.is_taken = self.has_voted()
        super().on_ask(sender, ask)


class VotesInClass(Votes):
    winners: ClassVar = set()

    def on_grant(self, sender, grant):
        self.winners.add(self.node.id)

    def check(self):
        assert len(self.winners) < 2


class Remembers(Asks):
    """Fails after a timer if the third server asked first. Each subclass remembers that in another place."""

    asked, has_acted = 0, False

    def on_ask(self, sender, ask):
        self.asked, self.last = self.asked + 1, sender
        if self.asked == 1:
            self.remember(sender)
        else:
            self.last = None
            self.node.set_timer("short", MS)

    def remember(self, first):
        pass

    def first(self):
        return None

    def on_short(self):
        self.has_acted = True

    def check(self):
        assert not self.has_acted or self.first() != 2


class InLambda(Remembers):
    def remember(self, first):
        self.first = (lambda: 1) if first == 1 else (lambda: 2)


class Unpickled:
    def __getstate__(self):
        return {}


class InUnpickledField(Remembers):
    def remember(self, first):
        self.box = Unpickled()
        self.box.first = first

    def first(self):
        return self.box.first


class InSetOrder(Remembers):
    def remember(self, first):
        self.colliding = {8 * first}
        self.colliding.update((8, 16))

    def first(self):
        return next(iter(self.colliding)) // 8


class InHistory(Remembers):
    def check_with_history(self, history):
        if self.asked == 1:
            history["first"] = self.last
        assert not self.has_acted or history["first"] != 2


class InClass(Remembers):
    firsts: ClassVar = {}

    def remember(self, first):
        self.firsts[self.node.id] = first

    def first(self):
        return self.firsts[self.node.id]


class InInvariant(Remembers):
    def check_with_peers(self, peers):
        if self.asked == 1:
            self.noted = self.last
        assert not self.has_acted or self.noted != 2


class InCachedProperty(Remembers):
    @cached_property
    def noted(self):
        return self.last

    def check_with_history(self, history):
        assert not self.asked or self.noted != 2 or not self.has_acted


class InPeer(Remembers):
    def check_with_peers(self, peers):
        if self.asked == 1:
            peers[1].noted = self.last
        assert not self.has_acted or peers[1].noted != 2


class FillsCaches(Remembers):
    quorum = None

    def start(self):
        super().start()
        self.votes = defaultdict(set)

    @cached_property
    def is_first(self):
        return self.node.id == 0

    def check_with_peers(self, peers):
        self.quorum = self.quorum or len(self.node.peers) // 2 + 1
        for peer in peers.values():
            assert peer.is_first or not peer.asked
            assert len(peer.votes[self.asked]) < self.quorum


class KeepsValueOfPeer(FillsCaches):
    def check_with_peers(self, peers):
        if self.node.id:
            self.noted = peers[0].votes


class KeepsTime(Remembers):
    def check_with_peers(self, peers):
        self.checked_ns = self.node.monotonic_ns()


class NotesAfterSave(Remembers):
    """Fails only on a slow disk, where the invariant leaves its note in a copy of the actor."""

    noted = False

    def remember(self, first):
        self.node.save(first=first)

    def check_with_history(self, history):
        if self.asked and not self.noted:
            assert not history
            history["asked"] = self.noted = True


class ChangesWhatGrows(Remembers):
    noted = 0

    def check_with_peers(self, peers):
        self.noted = -self.has_acted

    def grows(self):
        return {"noted": self.noted}


class DrawsGlobally(Remembers):
    def first(self):
        return 2 if random.random() < 1e-12 else 1


class ReadsWallClock(Remembers):
    def first(self):
        return 2 if time.time() < 0 else 1


class Stored(Message, frozen=True):
    asker: int


class VotesWhenStored(Votes):
    """Grants its vote once a message to itself says that the vote is on disk."""

    def on_ask(self, sender, ask):
        if not self.is_taken:
            self.is_taken = True
            self.store(sender)

    def store(self, asker):
        self.node.save(voted_in=self.node.incarnation)
        self.node.send(self.node.id, Stored(asker))

    def on_stored(self, sender, stored):
        self.is_taken = True
        self.node.send(stored.asker, Grant())

    handlers: ClassVar = {**Votes.handlers, Stored: lambda self, *args: self.on_stored(*args)}


class FreeUntilStored(VotesWhenStored):
    def store(self, asker):
        super().store(asker)
        self.is_taken = False


class TrustsFastDisk(VotesWhenStored):
    def store(self, asker):
        super().store(asker)
        self.node.set_timer("short", MS)

    def on_stored(self, sender, stored):
        self.node.cancel_timer("short")

    def on_short(self):
        raise TimeoutError


class SavesInTwoParts(VotesWhenStored):
    def start(self):
        super().start()
        assert self.is_taken == ("asker" in self.node.load().facts)

    def on_stored(self, sender, stored):
        self.node.save(asker=stored.asker)


class StoresAtStart(VotesWhenStored):
    def start(self):
        super().start()
        self.store(0)

    def check_with_history(self, history):
        pass


class RacesOwnTimer(TrustsFastDisk):
    def store(self, asker):
        self.node.set_timer("short", 0)
        self.node.send(self.node.id, Stored(asker))
