"""A service's calls to other services: a `Caller` with a process and a promise for each open call."""

from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from typing import Any

import msgspec

from splitbrain.actors.caller import NOBODY, Caller, Due, Route, Slot
from splitbrain.actors.copies import Copies
from splitbrain.actors.errors import outcome_of
from splitbrain.actors.flow import Flows, Promise, failure
from splitbrain.actors.history import CallBegan, CallEnded, Retried
from splitbrain.actors.member_news import MemberNews
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.request import Command, Redirect, Reply, TimedRequest
from splitbrain.actors.router import Router
from splitbrain.actors.routing import CallModel, routing_of
from splitbrain.actors.settings import MS, SECOND, DurationNs
from splitbrain.actors.workload import Retry

FIRST_PROCESS = 1 << 40  # process numbers from here on belong to services, not to clients
BLOCK_SIZE = 1 << 20  # process numbers in each block that an incarnation uses
MAX_INCARNATIONS = 1 << 20  # the most incarnations of a node
ATOMS = frozenset((int, str, type(None), float, bool))


class ServiceSettings(CallModel, frozen=True):
    """The settings that every service has."""

    timeout_ns: DurationNs = SECOND  # how long its calls wait for a response, unless a call has its own timeout
    retry: Retry = Retry()  # how often, and when, it repeats a call that gets no response
    retry_pause_ns: DurationNs = 50 * MS  # the pause before a call is sent again when no server knew the leader
    connections: int | None = None  # the maximum open calls from one server to each service; further calls wait
    workers: int | None = None  # requests processed at once; unlimited if left out
    queue: int | None = None  # how many requests may wait for a worker; further ones are refused

    def problems(self) -> list[tuple[str, str]]:
        problems = [
            (name, "it must be above 0") for name in ("timeout_ns", "retry_pause_ns") if getattr(self, name) <= 0
        ]
        for name in ("connections", "workers"):
            if (getattr(self, name) or 1) < 1 or getattr(self, name) == 0:
                problems.append((name, "it must be at least 1; leave it out for any number"))
        if self.queue is not None and (self.workers is None or self.queue < 0):
            message = (
                "it needs `workers`; without them no request ever waits"
                if self.workers is None
                else "it can't be below 0"
            )
            problems.append(("queue", message))
        return problems


class Asked(msgspec.Struct):
    """A request that a service has received and not yet answered."""

    client: NodeId
    command: Command
    came_ns: int  # when it arrived, by this node's monotonic clock
    until_ns: int  # when its caller stops waiting
    began_ns: int = -1  # when a worker started on it, if workers are limited
    copies: Copies | None = None  # shared by all its copies, once it is accepted

    @property
    def name(self) -> str:
        """A name that is unique to the request, and the same in each copy of it."""
        return f"{self.command.process}.{self.command.serial}"


@dataclass(slots=True)
class Call(Slot):
    """A process that calls other services, with the promise of its open call."""

    promise: Any = None
    asked: Asked | None = None  # the request on whose behalf it is made
    began_ns: int = 0  # when the service made the call, before any wait for a connection


class ServiceCaller(Caller):
    """The calls of one service."""

    def __init__(self, node: Node, settings: ServiceSettings, flows: Flows) -> None:
        super().__init__(node, settings, settings)
        self.settings = settings
        self.flows = flows
        self.idle: list[Call] = []
        self.connected: Counter[str] = Counter()  # open calls by service, if they are limited
        self.unconnected: dict[str, deque[tuple[Call, int]]] = defaultdict(
            deque
        )  # (call, serial) awaiting a connection
        self.used = 0  # process numbers that this incarnation has used
        self._routers: dict[NodeId, Router] = {}  # by server; those of one service share theirs

    def call(
        self,
        service: str,
        function: str,
        key: str = "",
        value: Any = None,
        *,
        to: NodeId | None = None,
        timeout_ns: int = 0,
    ) -> Promise:
        if not isinstance(key, str):
            raise TypeError(f"a key must be a string, not {key!r}")
        if service not in self.routes:
            self.find(service)
        call = self.idle.pop() if self.idle else self.new_call()
        call.serial += 1
        call.open = Command(call.process, call.serial, function, key, value if type(value) in ATOMS else plain(value))
        call.promise = promise = Promise(self.flows)
        call.service, call.to, call.asked = service, NOBODY if to is None else to, self.flows.request
        call.began_ns = now_ns = self.node.monotonic_ns()
        call.until_ns = now_ns + (timeout_ns or self.settings.timeout_ns)
        max_connections = self.settings.connections
        if max_connections is None:
            self.leave(call, now_ns)
        elif self.connected[service] < max_connections:
            self.connected[service] += 1
            self.leave(call, now_ns)
        else:
            call.attempts, call.target = 0, NOBODY
            self.unconnected[service].append((call, call.serial))
            self.limit(call, now_ns)
        return promise

    def find(self, service: str) -> None:
        """Look up the servers of a service that is called for the first time."""
        if service not in self.node.services:
            raise LookupError(f"there is no service {service!r}; there are {', '.join(self.node.services)}")
        route = self.routes[service] = self.route_to(self.node.services[service])
        if (routing := routing_of(self.settings)) is not None:
            router = Router.of(routing, "nearest", route.tiers(), self.settings.timeout_ns)
            route.near = router.tiers[0]
            self._routers.update(dict.fromkeys(route.servers, router))

    def _router_of(self, server: NodeId) -> Router | None:
        return self._routers.get(server)

    def _route_of(self, server: NodeId) -> Route:
        return next(route for route in self.routes.values() if server in route.servers)

    def _on_member_news(self, server: NodeId, news: MemberNews) -> None:
        """Keep also the news of a service that has not been called yet."""
        service = next(name for name, servers in self.node.services.items() if server in servers)
        if service not in self.routes:
            self.find(service)
        super()._on_member_news(server, news)

    def _began_ns(self, slot: Slot) -> int:
        assert isinstance(slot, Call)
        return slot.began_ns

    def choose(self, route: Route, servers: list[NodeId]) -> NodeId:
        """With `choose: session`, all calls of one server share a session."""
        router = self._routers.get(route.servers[0])
        if router is not None and router.choice == "session" and servers is route.near:
            return router.session_server(self.node.id, self.node)
        return super().choose(route, servers)

    def on_redirect(self, server: NodeId, redirect: Redirect) -> None:
        super().on_redirect(server, redirect)
        if (router := self._routers.get(server)) is not None and not router.keeps_leader:
            self._route_of(server).leader = None

    def leave(self, call: Call, now_ns: int) -> None:
        """Send a call to its server."""
        self.tell(call, now_ns - call.began_ns)
        target = call.to
        if target == NOBODY:
            route = self.routes[call.service]
            target = self.choose(route, route.near) if route.leader is None else route.leader
        self.launch(call, target, now_ns)

    def tell(self, call: Call, waited_ns: int) -> None:
        """Emit `CallBegan` for a call."""
        command, request = call.open, call.asked
        assert command is not None
        cause, serial = (-1, 0) if request is None else (request.command.process, request.command.serial)
        began = CallBegan(
            command.process, cause, serial, call.service, command.function, command.key, command.value, waited_ns
        )
        self.node.emit(began)

    def new_call(self) -> Call:
        """Add a slot with a new process, which has no call open."""
        call = Call(self.new_process(len(self.slots)))
        self.slots.append(call)
        return call

    def new_process(self, place: int) -> int:
        """A process number that no node has used in any incarnation, registered for the slot at index `place`."""
        block, offset = divmod(self.used, BLOCK_SIZE)
        self.used += 1
        block_number = block * MAX_INCARNATIONS + self.node.incarnation  # above the earlier blocks of all incarnations
        number = block_number * BLOCK_SIZE + offset + 1
        process = FIRST_PROCESS + number * len(self.node.regions) + self.node.id
        self.places[process] = place
        return process

    def request_for(self, slot: Slot, now_ns: int) -> Message:
        assert slot.open is not None
        return TimedRequest(slot.open, slot.until_ns - now_ns)

    def asked_again(self, slot: Slot) -> None:
        self.node.emit(Retried(slot.process, slot.attempts))

    def _take_reply(self, server: NodeId, reply: Reply) -> None:
        self._note_answer(server, self.slot_of(reply.process, reply.serial))
        self.on_reply(server, reply)

    def on_reply(self, _: NodeId, reply: Reply) -> None:
        """End the call that the reply answers."""
        slot = self.slot_of(reply.process, reply.serial)
        if slot is not None and not self._survives_lost_copy(slot, reply.error):
            error = reply.error
            self.end(slot, error if error is None else self.told(slot, error), reply.value)

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        assert isinstance(slot, Call)
        super().end(slot, error, value)
        command = slot.open
        if slot.attempts == 0:  # it timed out while waiting for a connection
            error = "busy: no-connection"
            self.tell(slot, self.node.monotonic_ns() - slot.began_ns)
        elif self.settings.connections is not None:
            self.disconnect(slot.service)
        outcome = "ok" if error is None else outcome_of(error)
        self.node.emit(CallEnded(slot.process, outcome, value, error))
        slot.open = None
        if outcome == "info":  # the command may still be carried out, so its process number is never reused
            slot.process, slot.serial = self.new_process(self.places.pop(slot.process)), 0
        self.idle.append(slot)
        if error == "no-such-function":
            assert isinstance(value, tuple)
            assert command is not None
            available = ", ".join(map(str, value))
            lookup_error = LookupError(f"{slot.service} has no function {command.function!r}; it has {available}")
            if not slot.promise.waiting:
                raise self._at_caller(lookup_error, slot.service, command.function)
            slot.promise.end(why=lookup_error)  # raised at the `await`, so that the traceback shows that line
        else:
            slot.promise.end(value, None if error is None else failure(error, value))

    def _at_caller(self, error: LookupError, service: str, function: str) -> Exception:
        """The error to raise for a call of an unknown function that nothing awaits."""
        return error

    def disconnect(self, service: str) -> None:
        """Free a connection, or pass it to the next waiting call that has not timed out."""
        waiting, now_ns = self.unconnected[service], self.node.monotonic_ns()
        while waiting:
            call, serial = waiting.popleft()
            if call.open is not None and call.serial == serial and call.until_ns > now_ns:
                self.leave(call, now_ns)
                return
        self.connected[service] -= 1

    def due(self, waiting: list[Due], timer: str) -> list[tuple[int, int]]:
        """Pop the due entries of a queue. Also drop those of ended commands, so that no timer is set for them."""
        now_ns, expired, count = self.node.monotonic_ns(), [], 0
        for due_ns, process, serial in waiting:
            if self.slot_of(process, serial) is not None:
                if due_ns > now_ns:
                    self.node.set_timer(timer, due_ns - now_ns)
                    break
                expired.append((process, serial))
            count += 1
        del waiting[:count]
        return expired


def is_process_of(process: int, node: NodeId, nodes: int) -> bool:
    """Whether `new_process` has made a process number on this node, in a run with so many nodes."""
    return process >= FIRST_PROCESS and (process - FIRST_PROCESS) % nodes == node


def plain(value: Any) -> Value:
    """A value in the form in which fabrics send it: lists become tuples. Raises TypeError if it can't be sent."""
    kind = type(value)
    if kind in ATOMS or (kind is tuple and ATOMS.issuperset(map(type, value))):  # such as the values of a batch
        return value  # type: ignore[no-any-return]
    if isinstance(value, list | tuple):
        return tuple([item if type(item) in ATOMS else plain(item) for item in value])  # type: ignore[misc]
    if isinstance(value, str | int | float):
        return value
    hint = "; await it first" if isinstance(value, Promise) else ""
    raise TypeError(f"a {type(value).__name__} can't be sent{hint}")
