"""The steps of an order: a run in which a list, and not the network's latency, decides what happens next."""

from typing import Literal, TypeAlias

import msgspec

from splitbrain.actors.message import NodeId, Value

Action: TypeAlias = Literal["deliver", "drop", "timer", "request", "crash", "start", "stall", "sync", "wait"]


class OrderStep(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One step. `cluster/sim/order.py` says what each action does."""

    action: Action
    node: NodeId = -1  # the receiver of a message or a request, or the node that the step acts on
    sender: NodeId = -1  # of a message; the client node of a request
    name: str = ""  # a message's type, a timer's name, or a request's function ("": the workload's next operation)
    nth: int = 1  # which message of this type from `sender` to `node`, counted from the start of the run
    key: str = ""  # of a request
    value: Value = None  # of a request
    time_ns: int = 0  # of a wait
