"""Services: servers that handle each request in a method, which may call other services.

    class Greeter(Service):
        async def on_greet(self, key):
            name = await self.call("names", "read", key)
            return f"hello {name}"

A calling service acts as a client: it uses `Request`, `Reply` and `Redirect`, so it can call every system, and a
command keeps its number through retries. A call emits events, as a client's operation does.

A fabric starts a service as it starts any actor: an `ActorSpec(Greeter, ServiceSettings())` for each of its servers, in
a `Topology` that says which node belongs to which service.
"""

import sys
from collections.abc import Collection, Mapping, Sequence
from dis import get_instructions
from functools import lru_cache
from inspect import iscoroutinefunction
from types import CodeType, FunctionType
from typing import Any, ClassVar

from splitbrain.actors.caller import CONNECTION_HANDLERS, Slot
from splitbrain.actors.flow import Failed, Flow, Named, Promise, Refused, Steps, first_of, shown
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import CallBegan, CallEnded, Retried
from splitbrain.actors.invariant_results import refuse_in_invariant
from splitbrain.actors.member_news import MemberNews
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.remarks import COLLECTED, remark
from splitbrain.actors.request import IncarnationRequest, Redirect, Reply, Request
from splitbrain.actors.service_caller import Asked, ServiceSettings
from splitbrain.actors.service_engine import FlowFailed, Function, ServiceEngine, Worked, function_of
from splitbrain.actors.unchanging import is_user_defined

__all__ = ["Failed", "Refused", "Service", "ServiceSettings"]


class Service(Actor):
    """A server whose functions are its methods `on_NAME(self, key)` or `on_NAME(self, key, value)`.

    The return value is the reply. `raise Refused("sold out")` refuses the request, and guarantees that it had no
    effect. If a function does not catch the failure of a call that it made, its caller gets an indefinite error. All
    copies of a request get consistent replies, but a retry runs the function again, unless the function is in
    `at_most_once`.

    A decorator that takes `*args` and uses `functools.wraps` receives the key, and also the value if the function has a
    parameter left for it. Finding that out may call the decorator twice, but never the function. To rule it out, name
    the wrapper's parameters: `(self, key)` or `(self, key, value)`.
    """

    settings_type = ServiceSettings
    any_server = True
    functions: ClassVar[Mapping[str, Function]] = {}
    at_most_once: ClassVar[Collection[str]] = ()  # functions that one incarnation does not run again for a retry
    any_order: ClassVar[Collection[str]] = ()  # idempotent functions that run even after the caller's next request
    engine_type: ClassVar[type[ServiceEngine]] = ServiceEngine

    def __init_subclass__(cls) -> None:
        """Collect the functions, and check that the subclass replaces nothing that `Service` needs."""
        super().__init_subclass__()
        if taken := next((name for name in vars(cls) if name in RESERVED_NAMES or _hides_a_table(cls, name)), None):
            raise TypeError(f"{cls.__name__}: every service has a {taken!r} already; give yours another name")
        if taken := next(
            (name for name, timer in Service.timers.items() if cls.timers.get(name, timer) is not timer), None
        ):
            raise TypeError(f"{cls.__name__}: every service has a timer {taken!r} already; give yours another name")
        if iscoroutinefunction(vars(cls).get("start")):
            raise TypeError(f"{cls.__name__}: `start` can't wait; pass the code that waits to `self.spawn`")
        init = vars(cls).get("__init__")
        if isinstance(init, FunctionType) and init.__code__.co_argcount == 1:
            raise TypeError(f"{cls.__name__}: a service sets its attributes in `start`, not in `__init__`")
        cls.handlers = {**cls.handlers, **Service.handlers}
        cls.timers = {**cls.timers, **Service.timers}
        cls.events = tuple(dict.fromkeys((*Service.events, *cls.events)))
        named = [name for name in dir(cls) if name.startswith("on_")]
        cls.functions = {name.removeprefix("on_"): function_of(getattr(cls, name)) for name in named}

    @classmethod
    def settle_times(cls, settings: Any, duration_ns: int) -> SettleTimes:
        """Allow for a call that is retried after a pause."""
        return SettleTimes(after_fault_ns=2 * settings.retry_pause_ns)

    def __init__(self, node: Node, settings: ServiceSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self._engine = self.engine_type(self, self.functions, settings)
        self.__dict__["call"] = self._engine.call  # bound directly: the method below would add a tenth to a call's cost

    @property
    def request(self) -> Asked:
        """The request that the running flow serves, with its `name`, `client`, `command` and `until_ns`."""
        request: Asked | None = self._engine.flows.request
        if request is None:
            raise RuntimeError("no request is being answered here")
        return request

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
        """Call another service now, and return a promise of the result, to `await` now or later.

        Awaiting a failed call raises `Refused` if it certainly had no effect, else `Failed`.

        Args:
            to: the only server to call. By default the leader if it is known, else any server, preferably a near one.
            timeout_ns: how long to wait for the reply; 0 for the `timeout` of the settings.
        """
        return self._engine.call(service, function, key, value, to=to, timeout_ns=timeout_ns)

    def spawn(self, steps: Steps) -> Flow:
        """Run a coroutine concurrently with this one; await the result to get its return value."""
        return self._engine.spawn(steps)

    def sleep(self, time_ns: int, what: str = "time") -> Promise:
        """A promise that is resolved after `time_ns`. `what` labels the wait in traces, such as `disk read`."""
        refuse_in_invariant("sleep")
        if COLLECTED.get() is not None and is_user_defined(type(self)):
            caller = sys._getframe(1)
            if _drops_result(caller.f_code, caller.f_lasti):
                line = f"{caller.f_code.co_filename.rpartition('/')[2]}:{caller.f_lineno}"
                remark(f"the sleep at {line} was never awaited; write `await self.sleep`")
        return self._engine.sleep(time_ns, what)

    def promise(self, what: str = "another request") -> Promise:
        """A new promise, which flows can await until its `end` is called.

        Args:
            what: the label of the wait in traces, such as `lock`.
        """
        return Named(self._engine.flows, what=what)

    def first(self, promises: Sequence[Promise]) -> Promise:
        """A promise of the first of `promises` to succeed. If all fail, it fails with the last failure."""
        return first_of(self._engine.flows, promises)

    def state(self) -> dict[str, Any]:
        """The attributes that the subclass has set. Flows can't be saved, so a service can't be restored from this."""
        return {name: shown(value) for name, value in vars(self).items() if name not in RESERVED_NAMES}

    def drain_before_stop(self) -> bool:
        """Whether no function runs or is queued, even for a caller that has given up. Spawned flows don't count."""
        return not self._engine.unanswered()

    def _caller_slots(self) -> Sequence[Slot]:
        return self._engine.slots

    def crashed(self) -> None:
        """Close all flows, which runs their `finally` blocks."""
        self._engine.flows.close()

    # Lambdas, because `Actor.__init_subclass__` would replace a named handler by a subclass's method of that name.
    handlers: ClassVar = {
        Request: lambda self, client, request: self._engine.on_request(client, request),
        IncarnationRequest: lambda self, client, request: self._engine.on_request(client, request),
        Reply: lambda self, server, reply: self._engine._take_reply(server, reply),
        Redirect: lambda self, server, redirect: self._engine.on_redirect(server, redirect),
        **dict.fromkeys(
            CONNECTION_HANDLERS,
            lambda self, server, message: CONNECTION_HANDLERS[type(message)](self._engine, server, message),
        ),
        MemberNews: lambda self, server, news: self._engine._on_member_news(server, news),
    }
    timers: ClassVar = {
        "deadline": lambda self: self._engine.on_deadline(),
        "pause": lambda self: self._engine.on_pause(),
        "retry": lambda self: self._engine.on_retry(),
        "sleep": lambda self: self._engine.on_sleep(),
        "unheard": lambda self: self._engine.on_unheard(),
    }
    events: ClassVar[tuple[type[Event], ...]] = (CallBegan, CallEnded, Retried, FlowFailed, Worked)


def _hides_a_table(kind: type[Service], name: str) -> bool:
    """Whether a method hides a class attribute or class method of `Actor`, such as `bounds`."""
    members = vars(Actor)
    return (
        name in members and not isinstance(members[name], FunctionType) and isinstance(vars(kind)[name], FunctionType)
    )


RESERVED_NAMES = frozenset(
    ("request", "call", "spawn", "sleep", "promise", "first", "node", "settings", "functions", "_engine")
)
"""The names that a subclass must not define."""


@lru_cache(maxsize=256)
def _drops_result(code: CodeType, offset: int) -> bool:
    """Whether the call at this offset of the bytecode is a statement of its own."""
    return next((one.opname for one in get_instructions(code) if one.offset > offset), "") == "POP_TOP"
