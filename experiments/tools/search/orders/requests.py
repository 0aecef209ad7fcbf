"""Draws the requests of a random walk from the run's workloads."""

from collections.abc import Mapping
from random import Random

import msgspec
from msgspec.structs import replace

from splitbrain.actors.client import Client
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.workload import Call, Workload
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.spec.order import NEXT_CALL
from splitbrain.experiments.tools.search.orders.probes import is_users
from splitbrain.experiments.tools.search.orders.run import OrderRun

READ = "read"
DRAWS = 4  # to get a read, or anything else


class Requests:
    """The requests of one run. They use few keys, so that they conflict."""

    def __init__(self, run: OrderRun, keys: int) -> None:
        self._run, self._keys = run, keys
        self._workloads: dict[NodeId, Workload | None] = {}
        self._last_function = ""

    def draw(self, client: NodeId, server: NodeId, rng: Random, *, reads: float) -> OrderStep:
        """The step of a request.

        Args:
            reads: the probability of a read after a write; at 1, also after a read.
        """
        actor = self._run.loop.nodes[client].actor
        assert isinstance(actor, Client)
        if client not in self._workloads:
            self._workloads[client] = _workload_of(actor, self._keys)
        if (workload := self._workloads[client]) is None:
            return OrderStep("request", server, client)
        is_first = not self._last_function
        wants_read = not is_first and (reads == 1 or (self._last_function != READ and rng.random() < reads))
        unique = actor.issued * actor.settings.pools + actor.settings.pool + 1  # as in `Client.next_call`
        for _ in range(DRAWS if is_first or wants_read else 1):
            call = _written_call(workload, rng, unique, actor.seen)
            if call is None or (call.function == READ) == wants_read:
                break
        if call is None:
            return OrderStep("request", server, client)
        self._last_function = call.function
        return OrderStep("request", server, client, call.function, key=call.key, value=call.value)


def _written_call(workload: Workload, rng: Random, unique: int, seen: Mapping[str, Value]) -> Call | None:
    """A workload's next call; None if a file's step can't hold it, so that the client must draw its own."""
    if not is_users(type(workload)):
        call = workload.call(rng, unique, seen)
        return None if call.function == NEXT_CALL else call
    try:
        call = workload.call(rng, unique, seen)
        is_declared = call.function in workload.functions and call.function != NEXT_CALL
        is_plain = type(call.key) is str and repr(msgspec.convert(call.value, Value)) == repr(call.value)
    except Exception:  # an error of the workload must end the run inside a step, for a file to repeat it
        return None
    return call if is_declared and is_plain else None


def _workload_of(client: Client, keys: int) -> Workload | None:
    """A client's workload, with fewer keys if it is built in; None if only the client can draw its operations."""
    kind, workload = type(client), client.settings.workload
    if kind.begin is not Client.begin or kind.next_call is not Client.next_call or workload.functions == ("txn",):
        return None
    has_more_keys = not is_users(type(workload)) and getattr(workload, "keys", 0) > keys
    return replace(workload, keys=keys) if has_more_keys else workload
