"""One class of each kind that a user can write."""

from __future__ import annotations

from typing import ClassVar, Literal

import parts
from parts import PAUSE_NS, Limits

from splitbrain.actors.client import Redirect, Reply, Request
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events import logs
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Event, Message, Value
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import DurationNs, Settings, Share, Size, Target
from splitbrain.actors.state.key_value import KeyValue
from splitbrain.actors.workload import Call, Workload
from splitbrain.chaos.fault import Fault, Injected
from splitbrain.experiments.measure.checkers.linearizable.models import REFUSED


class Copy(Message, frozen=True):
    key: str


class Crowned(RoleChanged, frozen=True, kw_only=True):
    motto: str = ""


class Passed(Event, frozen=True):
    value: Value


class StoreSettings(Settings, frozen=True):
    lag_ns: DurationNs = PAUSE_NS
    page: Size = 4096
    mode: Literal["fast", "safe"] = "safe"
    limits: Limits = Limits()


class Store(Actor):
    settings_type = StoreSettings
    events = (parts.Noted, Crowned, logs.Committed)

    @classmethod
    def deciders(cls, settings, servers):
        return (0,)

    @classmethod
    def settle_times(cls, settings, duration_ns):
        """Depends on a setting."""
        return SettleTimes(after_fault_ns=7 * settings.lag_ns)

    def start(self):
        self.machine = KeyValue()
        if self.node.id == self.node.peers[0]:
            self.node.emit(Crowned("leader", 1, motto="first"))

    def on_request(self, client, request):
        command = request.command
        if self.node.id != self.node.peers[0]:
            self.node.send(client, Redirect(command.process, command.serial, self.node.peers[0]))
            return
        cell = parts.Cell(command.key, (1, 2))
        self.node.emit(parts.Noted(parts.Mood.BUSY, parts.Span(1, command.serial), cell, b"\xff", frozenset({3})))
        self.node.send(self.node.peers[1], Copy(command.key))
        self.node.send(client, Reply(command.process, command.serial, *self.machine.apply(command)))

    def on_copy(self, sender, copy):
        pass

    def check(self):
        assert self.machine is not None

    handlers: ClassVar = {Request: on_request, Copy: on_copy}


class FrontSettings(ServiceSettings, frozen=True):
    to: str = "db"


class Front(Service):
    settings_type = FrontSettings
    events = (*Service.events, Passed)

    @classmethod
    def needs_services(cls, settings):
        return (settings.to,)

    async def on_read(self, key):
        return await self.call(self.settings.to, "read", key)

    async def on_write(self, key, value):
        self.node.emit(Passed((key, (value,))))
        return await self.call(self.settings.to, "write", key, value)


class Same(Raft):
    pass


class Hot(Workload, frozen=True):
    functions = ("read", "write")
    model = "register"

    writes: Share = 0.3
    settle_ns: DurationNs = 0

    def call(self, rng, unique, seen):
        return Call("write", "k", unique) if rng.random() < self.writes else Call("read", "k", None)


class Down(Fault, frozen=True):
    nodes: Target
    time_ns: DurationNs = 2 * PAUSE_NS
    warning_ns: DurationNs = PAUSE_NS

    def inject(self, control, resolve, rng):
        nodes = resolve(self.nodes)
        return Injected(nodes, "down", control.crash(nodes))


class Register:
    functions = ("read", "write")
    initial = None

    def step(self, state, function, value, result, outcome):
        if function == "write":
            return value
        return state if outcome == "info" or result == state else REFUSED
