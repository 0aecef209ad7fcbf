"""Small protocols as a user would write them, each with wrong variants that need one kind of step to fail."""

from splitbrain.nodes import MS, SECOND, Actor, KeyValue, Message, Redirect, Reply, Request

TICK_NS = 60 * SECOND  # longer than a timed run, so that only orders get anywhere
LEASE_NS = 200 * MS

DELAY = {"at": "10ms", "delay": {"nodes": "random", "time": "5ms"}, "for": "10ms"}
DUPLICATE = {"at": "10ms", "duplicate": {"nodes": "random", "share": "10%"}, "for": "10ms"}
CRASH = {"at": "10ms", "crash": {"nodes": "random"}, "for": "10ms"}


def experiment(name, *chaos, **more):
    """The document of a class of this file, with delays and these faults."""
    document = {"name": "planted", "cluster": {"nodes": 3}, "system": {"use": f"{__file__}:{name}"}}
    document |= {"workload": {"register": {"clients": 3, "rate": "10/s"}}, "duration": "100ms"}
    return document | {"chaos": [DELAY, *chaos], "check": ["linearizable" if "Lease" in name else "invariants"]} | more


class Number(Message, frozen=True):
    number: int


class Numbers(Actor):
    """The first server counts, and the others take ever higher numbers from it."""

    def start(self):
        self.number = self.node.load().facts.get("number", 0)
        self.taken = []
        if self.node.id == 0:
            self.node.set_timer("tick", TICK_NS)

    def on_tick(self):
        self.keep(self.number + 1)
        for peer in self.node.peers:
            self.tell(peer, Number(self.number))
        self.node.set_timer("tick", TICK_NS)

    def on_number(self, _, message):
        if self.is_new(message.number):
            self.keep(message.number)
            self.taken.append(message.number)

    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    def is_new(self, number):
        return number > self.number

    def keep(self, number):
        self.number = number
        self.node.save(number=number)

    def tell(self, peer, message):
        self.node.send(peer, message)

    def check(self):
        assert len(self.taken) < 2 or self.taken[-2] < self.taken[-1], "the numbers don't rise"

    def check_with_peers(self, peers):
        assert 0 not in peers or all(peer.number <= peers[0].number for peer in peers.values()), "n1 has forgotten"

    handlers = {Number: on_number, Request: on_request}
    timers = {"tick": on_tick}


class TakesLate(Numbers):
    def is_new(self, number):
        return number not in self.taken


class TakesTwice(Numbers):
    def is_new(self, number):
        return number >= self.number


class SavesNothing(Numbers):
    def keep(self, number):
        self.number = number


class SendsBeforeSync(Numbers):
    def tell(self, peer, message):
        self.node.send_unsaved(peer, message)


class Ask(Message, frozen=True):
    number: int


class Grant(Message, frozen=True):
    number: int
    key: str
    value: int | None
    until_ns: int


class TimerLease(Actor):
    """The first server keeps all values. The others cache one under a lease, and writes wait until it has expired."""

    def start(self):
        self.machine, self.waiting, self.is_leased, self.last_read = KeyValue(), [], False, None
        self.asked, self.is_asking, self.grant = 0, False, None

    def on_request(self, client, request):
        command = request.command
        if self.node.id == 0:
            self.serve(client, command)
        elif command.function == "read" and self.holds_lease() and self.grant.key == command.key:
            self.node.send(client, Reply(command.process, command.serial, None, self.grant.value))
        else:
            self.node.send(client, Redirect(command.process, command.serial, 0))
            self.asked, self.is_asking, self.grant = self.asked + 1, True, None
            self.node.set_timer("expire", LEASE_NS)
            self.node.send(0, Ask(self.asked))

    def serve(self, client, command):
        if self.is_leased and command.function != "read":
            self.waiting.append((client, command))
            return
        error, value = self.machine.apply(command)
        self.last_read = (command.key, value) if command.function == "read" and error is None else None
        self.node.send(client, Reply(command.process, command.serial, error, value))

    def on_ask(self, cache, ask):
        if self.last_read and not self.waiting:
            self.is_leased = True
            self.node.set_timer("free", LEASE_NS)
            self.node.send(cache, Grant(ask.number, *self.last_read, self.node.now_ns() + LEASE_NS))

    def on_free(self):
        self.is_leased = False
        while self.waiting:
            self.serve(*self.waiting.pop(0))

    def on_grant(self, _, grant):
        if self.is_asking and grant.number == self.asked:
            self.grant = grant

    def on_expire(self):
        self.is_asking, self.grant = False, None

    def holds_lease(self):
        return self.grant is not None

    handlers = {Request: on_request, Ask: on_ask, Grant: on_grant}
    timers = {"free": on_free, "expire": on_expire}


class ClockLease(TimerLease):
    def on_grant(self, _, grant):
        self.grant = grant

    def on_expire(self):
        pass

    def holds_lease(self):
        return self.grant is not None and self.node.now_ns() < self.grant.until_ns


class LeaseFromArrival(TimerLease):
    def on_grant(self, _, grant):
        self.grant = grant
        self.node.set_timer("expire", LEASE_NS)
