"""Draws the requests of a random walk from the run's workloads."""

from random import Random

from msgspec.structs import replace

from splitbrain.actors.client import Client
from splitbrain.actors.message import NodeId
from splitbrain.actors.workload import Workload
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.orders.probes import is_users
from splitbrain.experiments.orders.run import OrderRun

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
        for _ in range(DRAWS if is_first or wants_read else 1):
            call = workload.call(rng, len(self._run.steps) + 1, actor.seen)
            if (call.function == READ) == wants_read:
                break
        self._last_function = call.function
        return OrderStep("request", server, client, call.function, key=call.key, value=call.value)


def _workload_of(client: Client, keys: int) -> Workload | None:
    """A client's workload, with fewer keys if it is built in; None if only the client can draw its operations."""
    kind, workload = type(client), client.settings.workload
    if kind.begin is not Client.begin or kind.next_call is not Client.next_call or workload.functions == ("txn",):
        return None
    has_more_keys = not is_users(type(workload)) and getattr(workload, "keys", 0) > keys
    return replace(workload, keys=keys) if has_more_keys else workload
