"""Sending requests to servers: redirects, refusals, retries and time-outs.

Clients and services share this code. Each slot has at most one open command, with a unique (process, serial).
A `Router` chooses the servers, and a `CommandState` decides what follows a refusal or a reset. A caller without a
router ignores both. That leaves the choice to an order's steps, or to a class with a field `routing` of its own.
"""

from bisect import bisect_right, insort
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from operator import itemgetter
from typing import ClassVar, Protocol, TypeAlias

import msgspec

from splitbrain.actors.command_state import CommandState, FailedSend
from splitbrain.actors.draws import one_of
from splitbrain.actors.errors import LOST, SERVICE_ERROR_KINDS, outcome_of
from splitbrain.actors.history import Unanswered
from splitbrain.actors.member_news import MemberNews
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Handler, Node, TimerTable
from splitbrain.actors.refusals import ConnectionRefused, ConnectionReset, GoAway
from splitbrain.actors.request import (
    Command,
    IncarnationRequest,
    Redirect,
    Referral,
    Request,
    TimedRequest,
    WrongIncarnation,
)
from splitbrain.actors.retry_budget import RetryBudget
from splitbrain.actors.router import ClientProbeReply, Router
from splitbrain.actors.settings import MS, Settings
from splitbrain.actors.workload import Retry

NOBODY: NodeId = -1
FOREVER = 1 << 62  # ns
LATE_REDIRECT_NS = 500 * MS  # more than a round trip between continents
DUE_NS = itemgetter(0)

Due: TypeAlias = tuple[int, int, int]
"""A queue entry (due time, process, serial). It belongs to one command, and is ignored once that has ended."""


@dataclass(slots=True)
class Slot:
    """One process and the command that it has open."""

    process: int
    serial: int = 0
    open: Command | None = None
    target: NodeId = NOBODY  # the server that it was last sent to; NOBODY once that server has redirected it
    resting: bool = False  # pausing after an operation, because of a load fault
    attempts: int = 0  # how often it was sent, retries included
    service: str = ""  # the service that it calls
    until_ns: int = 0  # when it gives up
    to: NodeId = NOBODY  # the only server to send it to, if the caller named one
    redirected_by: tuple[NodeId, ...] = ()  # the servers that have redirected it since its last pause
    incarnation: int = 0  # of the service that it was last sent to
    in_doubt: bool = False  # whether it was sent to another incarnation before, which may have carried it out


class Route(msgspec.Struct):
    """What an actor knows about a service's servers, to choose the one that gets a request."""

    servers: list[NodeId]
    near: list[NodeId]  # the servers in the actor's region; all servers if there is none
    leader: NodeId | None = None
    silent: NodeId = NOBODY  # the server that most recently failed to answer in time
    silent_ns: int = 0  # when it failed to

    def tiers(self) -> list[list[NodeId]]:
        """The near servers, and then the others if there are any."""
        far = [server for server in self.servers if server not in self.near]
        return [list(self.near), far] if far else [list(self.near)]

    def shun(self, server: NodeId, now_ns: int) -> None:
        """Avoid a server that did not answer."""
        self.silent, self.silent_ns = server, now_ns
        if self.leader == server:
            self.leader = None


class RetrySettings(Protocol):
    """The time-out and retry settings of a caller: those of a workload, or of a service."""

    @property
    def timeout_ns(self) -> int: ...

    @property
    def retry_pause_ns(self) -> int: ...

    @property
    def retry(self) -> Retry: ...


class Caller(Actor):
    """The base class of actors that send commands to servers."""

    _may_send_unseen: ClassVar[bool] = False  # whether a command may have requests that only a subclass knows of
    _router: Router | None = None  # of a caller of one service
    _read_only_functions: tuple[str, ...] = ("read",)

    def __init__(self, node: Node, settings: Settings, patience: RetrySettings) -> None:
        super().__init__(node, settings)
        self.patience = patience
        self.slots: list[Slot] = []
        self.places: dict[int, int] = {}  # process -> index of its slot
        self.routes: dict[str, Route] = {}  # by service
        self.incarnations: dict[NodeId, int] = {}  # as reported in `WrongIncarnation`; 0 for all other servers
        # Entries name the process, not the slot, because a slot's new process restarts its serials.
        self.deadlines: list[Due] = []
        self.pauses: list[Due] = []
        self.retries: list[Due] = []
        self.choices, self.waits = node.random("routes"), node.random("waits")
        self.waits_ns = waits_of(patience.retry)
        self.budgets: dict[str, RetryBudget] = {}  # by service, if the retry policy has a budget
        self._refusals: dict[int, CommandState] = {}  # by process; most commands never need one

    def route_to(self, servers: Sequence[NodeId]) -> Route:
        """A new route to these servers, with no known leader."""
        regions = self.node.regions
        here = regions[self.node.id]
        return Route(list(servers), [server for server in servers if regions[server] == here] or list(servers))

    def request_for(self, slot: Slot, now_ns: int) -> Message:
        """The request message for a slot's open command."""
        assert slot.open is not None
        return Request(slot.open)

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        """Called when a slot's command ends, with its error or value."""
        self._refusals.pop(slot.process, None)
        if error is None and self.patience.retry.budget is not None:
            self.budget_of(slot).earn()

    def budget_of(self, slot: Slot) -> RetryBudget:
        """The retry budget for the service that a slot calls."""
        if slot.service not in self.budgets:
            self.budgets[slot.service] = RetryBudget(self.patience.retry.budget or 0.0)
        return self.budgets[slot.service]

    def asked_again(self, slot: Slot) -> None:
        """Called when a slot's command is sent again."""

    def launch(self, slot: Slot, target: NodeId, now_ns: int) -> None:
        """Send the command that a slot has just opened, and schedule its time-out and first retry."""
        slot.attempts, slot.target, slot.redirected_by = 1, target, ()
        slot.incarnation, slot.in_doubt = self.incarnations.get(target, 0), False
        self._send_request(target, addressed(self.request_for(slot, now_ns), slot.incarnation))
        self.limit(slot, now_ns)
        if self.patience.retry.attempts > 1:
            self.plan_retry(slot)

    def limit(self, slot: Slot, now_ns: int) -> None:
        """Schedule the time-out of a slot's command."""
        due, deadlines = (slot.until_ns, slot.process, slot.serial), self.deadlines
        if not deadlines or deadlines[-1][0] <= slot.until_ns:
            deadlines.append(due)
        else:
            deadlines.insert(bisect_right(deadlines, slot.until_ns, key=DUE_NS), due)
        if deadlines[0] is due:
            self.node.set_timer("deadline", slot.until_ns - now_ns)

    def ask(self, slot: Slot, target: NodeId) -> None:
        """Send a slot's open command to a server."""
        self._note_send(slot)
        incarnation = self.incarnations.get(target, 0)
        slot.in_doubt |= incarnation != slot.incarnation
        slot.target, slot.incarnation = target, incarnation
        self._send_request(target, addressed(self.request_for(slot, self.node.monotonic_ns()), incarnation))

    def _send_request(self, target: NodeId, request: Message) -> None:
        self.node.send(target, request)

    def _note_send(self, slot: Slot) -> None:
        """Note a send other than an operation's first. Retries and redirects alone need no state: the slot has them."""
        state = self._refusals.get(slot.process)
        if state is not None and state.serial == slot.serial:
            state.sent(slot.attempts)
        elif slot.attempts == 1 and not slot.redirected_by and self._router_of(slot.target) is not None:
            self._state_of(slot).sent(slot.attempts)

    def _state_of(self, slot: Slot) -> CommandState:
        """The state of a slot's command, with the retries and redirects that only the slot has recorded."""
        state = self._refusals.get(slot.process)
        if state is None or state.serial != slot.serial:
            state = self._refusals[slot.process] = CommandState(slot.serial, in_doubt=self._may_send_unseen)
        if state.attempt != slot.attempts:
            state.retried(slot.attempts)
        state.is_redirected |= bool(slot.redirected_by)
        return state

    # choosing a server

    def _router_of(self, server: NodeId) -> Router | None:
        return self._router

    def _route_of(self, server: NodeId) -> Route:
        return self.routes[""]

    def choose(self, route: Route, servers: list[NodeId]) -> NodeId:
        """The leader if it is known, else a random one of `servers`, avoiding the one that last failed to answer."""
        if route.leader is not None:
            return route.leader
        if len(route.servers) == 1:
            return route.servers[0]
        return one_of(self.choices, self.awake(route, servers) or route.servers)

    def awake(self, route: Route, servers: list[NodeId]) -> list[NodeId]:
        """`servers` without the one that last failed to answer, which gets another chance after one time-out.

        That server may be the only one that can help: if a leader is the only member left, the others don't know it.
        A router makes its own choice: `servers` is `route.near` for a first attempt, and else all servers.
        """
        if (router := self._router_of(route.servers[0])) is not None:
            has_just_failed = route.silent != NOBODY and route.silent_ns == self.node.monotonic_ns()
            if has_just_failed and (servers is not route.near or route.silent in router.suspects):
                return router.nearest(self.node, avoided=(route.silent,))
            return router.nearest(self.node) if servers is route.near else router.reachable(self.node)
        if route.silent == NOBODY or self.node.monotonic_ns() - route.silent_ns >= self.patience.timeout_ns:
            return servers
        return [server for server in servers if server != route.silent]

    def _avoid_target(self, slot: Slot, now_ns: int) -> None:
        """Note that the server of a slot's command has not answered in time."""
        self._emit_unanswered(slot, now_ns)
        self.routes[slot.service].shun(slot.target, now_ns)
        if (router := self._router_of(slot.target)) is not None:
            router.unanswered(slot.target, self._began_ns(slot), now_ns)

    def _emit_unanswered(self, slot: Slot, now_ns: int) -> None:
        began_ns, state = self._began_ns(slot), self._refusals.get(slot.process)
        unanswered = Unanswered(
            slot.process,
            slot.target,
            waited_ns=now_ns - began_ns,
            timeout_ns=slot.until_ns - began_ns,
            has_retry=self.patience.retry.attempts > 1,
            is_refused=state is not None and state.serial == slot.serial and state.error() is not None,
            is_pinned=slot.to != NOBODY,
        )
        self.node.emit(unanswered)

    def _began_ns(self, slot: Slot) -> int:
        return slot.until_ns - self.patience.timeout_ns

    def ask_next(self, slot: Slot) -> None:
        """Send the command again: to the server that it is bound to if there is one, else to a newly chosen one."""
        route, router = self.routes[slot.service], self._router_of(slot.target)
        if slot.target != NOBODY and router is not None and router.keeps_server:
            self.ask(slot, slot.target)
        else:
            self.ask(slot, self.choose(route, route.servers) if slot.to == NOBODY else slot.to)

    # timers

    def plan_retry(self, slot: Slot) -> None:
        """Schedule the next retry, if the policy allows one more attempt."""
        if slot.attempts > len(self.waits_ns):
            return
        wait_ns, jitter, now_ns = self.waits_ns[slot.attempts - 1], self.patience.retry.jitter, self.node.monotonic_ns()
        if jitter:
            wait_ns += int(wait_ns * jitter * self.waits.random())
        due = now_ns + wait_ns, slot.process, slot.serial
        insort(self.retries, due)
        if slot.attempts == 1 or self.retries[0] is due:  # otherwise `on_retry` has just set the timer
            self.node.set_timer("retry", self.retries[0][0] - now_ns)

    def on_retry(self) -> None:
        """Retry unanswered commands under the same serial, avoiding the server that was silent."""
        now_ns = self.node.monotonic_ns()
        for process, serial in self.due(self.retries, "retry"):
            slot = self.slot_of(process, serial)
            if slot is None or (self.patience.retry.budget is not None and not self.budget_of(slot).spend()):
                continue
            slot.attempts += 1
            self.asked_again(slot)
            if slot.target != NOBODY:  # otherwise it is paused after a redirect, and will be resent anyway
                self._avoid_target(slot, now_ns)
                self.ask_next(slot)
            self.plan_retry(slot)

    def on_pause(self) -> None:
        """Resend the commands whose pause is over: to the leader if it is known by now, else to any server."""
        for process, serial in self.due(self.pauses, "pause"):
            slot = self.slot_of(process, serial)
            if slot is not None:
                self.ask_next(slot)

    def _caller_slots(self) -> list[Slot]:
        return self.slots

    def on_deadline(self) -> None:
        """Give up on commands whose time-out has passed, and avoid the servers that did not answer."""
        for process, serial in self.due(self.deadlines, "deadline"):
            if (slot := self.slot_of(process, serial)) is not None:
                self._time_out(slot)

    def _time_out(self, slot: Slot) -> None:
        now_ns, ends_ns, error = self.node.monotonic_ns(), None, None
        if slot.process in self._refusals:
            state = self._state_of(slot)
            ends_ns, error = state.ends_ns, state.error()
        if now_ns < min(slot.until_ns, ends_ns or FOREVER):
            return  # since `_give_up`, it was sent again or an order has taken over
        if error is None and slot.target != NOBODY:
            self._avoid_target(slot, now_ns)
        elif slot.target != NOBODY:
            self._emit_unanswered(slot, now_ns)
        self.end(slot, error or ("no-leader" if slot.target == NOBODY else "timed-out"), None)

    def due(self, waiting: list[Due], timer: str) -> list[tuple[int, int]]:
        """Pop the due entries of a queue sorted by time, as (process, serial), and set its timer for the rest."""
        now = self.node.monotonic_ns()
        expired = []
        for due_ns, process, serial in waiting:
            if due_ns > now:
                self.node.set_timer(timer, due_ns - now)
                break
            expired.append((process, serial))
        del waiting[: len(expired)]
        return expired

    # replies

    def slot_of(self, process: int, serial: int) -> Slot | None:
        """The slot in which this command is open; None if the command has ended."""
        index = self.places.get(process)
        slot = None if index is None else self.slots[index]
        return slot if slot is not None and slot.serial == serial and slot.open is not None else None

    def _note_answer(self, server: NodeId, slot: Slot | None) -> None:
        """Note an answer to a slot's command, or a late one."""
        if (router := self._router_of(server)) is not None:
            now_ns = router.heard_ns[server] = self.node.monotonic_ns()
            if slot is not None and slot.attempts == 1:
                router.heard_ns[slot.target] = now_ns  # which may have forwarded the request
        if slot is not None:
            slot.target = server

    def _on_probe_reply(self, server: NodeId, _: ClientProbeReply) -> None:
        if (router := self._router_of(server)) is not None:
            router.probed(server)

    def _on_member_news(self, server: NodeId, news: MemberNews) -> None:
        router, route = self._router_of(server), self._route_of(server)
        if router is None or server not in route.servers:
            return
        router.hear(news, self.node)
        route.near = router.tiers[0]
        if route.leader in router.outsiders:
            route.leader = None

    def told(self, slot: Slot, error: str | None) -> str | None:
        """The error to record for a reply: a refusal becomes indefinite if the request was sent more than once.

        A service's refusal covers only the copies that reach one incarnation of one server. After a retry or a restart,
        another server or incarnation may have executed the command.
        """
        is_single = slot.attempts == 1 and not slot.in_doubt
        if error is None or is_single or error.partition(": ")[0] not in SERVICE_ERROR_KINDS:
            return error
        return "copy-refused" if outcome_of(error) == "fail" else error

    def on_redirect(self, server: NodeId, redirect: Redirect) -> None:
        """Send the command to the leader that the redirect names, or to any server after a pause.

        It pauses if no leader is named, or one that has redirected it since its last pause; otherwise servers that name
        each other would pass it around at network speed. A command for one named server goes there again, after a
        pause. After `WrongIncarnation` the command is resent to the same server at once.
        """
        slot = self.slot_of(redirect.process, redirect.serial)
        if isinstance(redirect, WrongIncarnation):
            self.incarnations[server] = redirect.incarnation
            if slot is not None and slot.target == server and slot.incarnation < redirect.incarnation:
                self.ask(slot, server)
            return
        if isinstance(redirect, Referral):
            self._follow_referral(slot, server, redirect.leader)
            return
        if (router := self._router_of(server)) is not None:
            now_ns = self.node.monotonic_ns()
            router.redirected(server, redirect.leader, now_ns)
            if slot is not None and slot.target == server and self._is_redirected_late(slot, now_ns):
                self._emit_unanswered(slot, now_ns)
        self._follow_redirect(slot, server, redirect.leader)

    def _follow_referral(self, slot: Slot | None, server: NodeId, other: NodeId | None) -> None:
        """Send a copy to the other server. Only the first stays the target, so the other can't refer the caller on."""
        if slot is not None and slot.target == server and other is not None and slot.to == NOBODY:
            self.ask(slot, other)
            slot.target = server
            self._state_of(slot).is_referred = True

    def _survives_lost_copy(self, slot: Slot, error: str | None) -> bool:
        """Ask again if a deposed leader fails a referred command: it may only have had a copy. True if it did."""
        state = self._refusals.get(slot.process)
        if error != LOST or state is None or state.serial != slot.serial or not state.is_referred:
            return False
        if slot.target != NOBODY:  # otherwise it is paused, and will be resent anyway
            self.ask(slot, slot.target)
        return True

    def _is_redirected_late(self, slot: Slot, now_ns: int) -> bool:
        """Whether a server has held a command, as one does that was paused. Pauses between redirects don't count."""
        state = self._refusals.get(slot.process)
        has_paused = state is not None and state.serial == slot.serial and state.is_redirected
        return not has_paused and now_ns - self._began_ns(slot) >= LATE_REDIRECT_NS

    def _follow_redirect(self, slot: Slot | None, server: NodeId, leader: NodeId | None) -> None:
        if slot is None or slot.target != server:
            return
        route = self.routes[slot.service]
        slot.redirected_by += (server,)
        if leader is not None and leader not in slot.redirected_by:
            route.leader = leader
            if slot.to == NOBODY:
                self.ask(slot, leader)
                return
        if route.leader == server or (route.leader == leader and route.leader in slot.redirected_by):
            route.leader = None
        if self._router_of(server) is not None:
            self._state_of(slot).redirected()
        self._pause(slot)

    def _pause(self, slot: Slot) -> None:
        """Send a command again after `retry_pause`, to a newly chosen server."""
        pause_ns = self.patience.retry_pause_ns
        slot.target, slot.redirected_by = NOBODY, ()
        self.pauses.append((self.node.monotonic_ns() + pause_ns, slot.process, slot.serial))
        if len(self.pauses) == 1:
            self.node.set_timer("pause", pause_ns)

    # refusals and resets

    def _on_go_away(self, server: NodeId, _: GoAway) -> None:
        if (router := self._leave(server)) is not None:
            router.drains(server)

    def _on_connection_refused(self, server: NodeId, refusal: ConnectionRefused) -> None:
        router, slot = self._leave(server), self.slot_of(refusal.process, refusal.serial)
        if router is not None and slot is not None and slot.target == server:
            self._recover(router, slot, is_refused=refusal.is_only_copy)

    def _on_connection_reset(self, server: NodeId, _: ConnectionReset) -> None:
        if (router := self._leave(server)) is not None:
            for slot in [slot for slot in self.slots if slot.open is not None and slot.target == server]:
                self._recover(router, slot, is_refused=False)

    def _leave(self, server: NodeId) -> Router | None:
        """Stop choosing a server. Returns its router."""
        router, now_ns = self._router_of(server), self.node.monotonic_ns()
        if router is not None:
            router.refused(server, now_ns)
            self._route_of(server).shun(server, now_ns)
        return router

    def _recover(self, router: Router, slot: Slot, *, is_refused: bool) -> None:
        """Pass a refusal or a reset to the command's state, and carry out the step that it returns."""
        assert slot.open is not None
        state = self._state_of(slot)
        state.in_doubt |= is_refused and slot.in_doubt
        others = router.after_refusal((*state.servers, slot.target)) if self._may_move(slot) else []
        is_read = slot.open.function in self._read_only_functions
        send = FailedSend(slot.target, is_read, is_pinned=slot.to != NOBODY, can_move=bool(others))
        match state.refused(send) if is_refused else state.reset(send):
            case "move":
                server = one_of(self.choices, others)
                router.move_session(self.places[slot.process], server, self.node.monotonic_ns())
                self.ask(slot, server)
                slot.in_doubt = False  # only a read or a command that no server has seen moves
            case "resend":
                self.ask_next(slot)  # as a retry would, which a subclass may keep at one server
            case "pause":
                self._pause(slot)
            case "await-retry" if self._planned_retry(slot) is None:
                self._give_up(slot, state)
            case "retry-now" if not self._retries_now(slot):
                self._give_up(slot, state)

    def _may_move(self, slot: Slot) -> bool:
        """Whether another server may get a slot's command."""
        return slot.to == NOBODY

    def _planned_retry(self, slot: Slot) -> int | None:
        """The index of a command's entry in `retries`."""
        return next((index for index, due in enumerate(self.retries) if due[1:] == (slot.process, slot.serial)), None)

    def _retries_now(self, slot: Slot) -> bool:
        """Bring a command's next retry forward. False if its policy or the budget allows none."""
        index = self._planned_retry(slot)
        if index is None or (self.patience.retry.budget is not None and not self.budget_of(slot).has_token()):
            return False
        del self.retries[index]
        insort(self.retries, (self.node.monotonic_ns(), slot.process, slot.serial))
        self.node.set_timer("retry", 0)
        return True

    def _give_up(self, slot: Slot, state: CommandState) -> None:
        """End a command after a pause, so that no caller spins, unless it is answered or sent again meanwhile."""
        if state.ends_ns is None:
            now_ns = self.node.monotonic_ns()
            state.ends_ns = now_ns + self.patience.retry_pause_ns
            insort(self.deadlines, (state.ends_ns, slot.process, slot.serial))
            self.node.set_timer("deadline", max(0, self.deadlines[0][0] - now_ns))

    handlers: ClassVar = {Redirect: on_redirect}
    timers: ClassVar[TimerTable] = {"deadline": on_deadline, "pause": on_pause, "retry": on_retry}


CONNECTION_HANDLERS: Mapping[type[Message], Handler] = {
    ClientProbeReply: Caller._on_probe_reply,
    MemberNews: Caller._on_member_news,
    GoAway: Caller._on_go_away,
    ConnectionRefused: Caller._on_connection_refused,
    ConnectionReset: Caller._on_connection_reset,
}
"""The handlers of messages about connections. Clients and services have them, whatever tables they define."""


def addressed(request: Message, incarnation: int) -> Message:
    """The request, addressed to the given incarnation of a service's server."""
    if incarnation and isinstance(request, TimedRequest):
        return IncarnationRequest(request.command, request.left_ns, incarnation)
    return request


def waits_of(retry: Retry) -> tuple[int, ...]:
    """How long to wait for an answer after each attempt but the last one, in ns, without jitter."""
    waits_ns = [retry.after_ns] * (retry.attempts - 1)
    for index in range(1, len(waits_ns)):  # repeated products are the same everywhere; `**` depends on libm
        waits_ns[index] = int(waits_ns[index - 1] * retry.backoff)
    return tuple(waits_ns)
