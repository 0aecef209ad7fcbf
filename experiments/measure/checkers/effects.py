"""What the functions of each model change, and how a read shows it. `coverage.py` applies this table to a history."""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from splitbrain.experiments.measure.checkers.functions import COMPARES, READS, WRITES

TXN = "txn"  # the function whose value is a list of steps


def scalars(value: Any) -> Iterator[Any]:
    """The scalars in a value at any depth, without those that stand for nothing."""
    if isinstance(value, tuple | list | set | frozenset | dict):
        for item in value.values() if isinstance(value, dict) else value:
            yield from scalars(item)
    elif value is not None and value != "":
        yield value


def has_content(value: Any) -> bool:
    """Whether a value is more than nothing, or empty collections."""
    return next(scalars(value), None) is not None


def _is_nonzero(result: Any) -> bool:
    return any(scalars(result))


def _has_version(account: Any) -> bool:
    return bool(next(scalars(account), 0))


def _differ(balances: Any) -> bool:
    """Whether the accounts of a customer, which begin alike, have different balances."""
    return len({item for item in scalars(balances) if not isinstance(item, str)}) > 1


def _has_new_value(compare: Any, result: Any) -> bool:
    return isinstance(compare, tuple | list) and list(compare[-1:]) == [result]


def _has_offset(_: Any, offsets: Any) -> bool:
    return any(item for item in scalars(offsets) if not isinstance(item, str))


def _is_gone(removed: Any, result: Any) -> bool:
    """Whether a read lacks the items that were removed. A removal without items removes all."""
    items = list(scalars(removed))
    return not any(item in items or not items for item in scalars(result))


class Effect(NamedTuple):
    """A kind of change that a read shows only in comparison with the change itself."""

    name: str  # as a clause names it
    changes: tuple[str, ...]
    shows: Callable[[Any, Any], bool]  # takes the argument of the key's last such change, and the result of a read
    reads: tuple[str, ...] = ()  # (): those of its model


class Effects(NamedTuple):
    """The functions of one model. In a model of transactions, they are those of the steps."""

    name: str  # of its changes, as a clause names them
    changes: tuple[str, ...]
    reads: tuple[str, ...] = READS  # (): the answer to each change is what is checked
    shows: Callable[[Any], bool] = has_content  # whether the result of a read differs from the initial state
    others: tuple[Effect, ...] = ()
    has_steps: bool = False

    @property
    def functions(self) -> set[str]:
        """All that it knows."""
        others = (name for effect in self.others for name in (*effect.changes, *effect.reads))
        return {TXN} if self.has_steps else {*self.changes, *self.reads, *others}


_DELETE, _REMOVE = Effect("delete", ("delete",), _is_gone), Effect("remove", ("remove",), _is_gone)
_COMMIT = Effect("committed offset", ("commit_offsets",), _has_offset, ("list_committed_offsets",))
_VALUES = Effects("write", (*WRITES, *COMPARES, "append"), others=(Effect("cas", COMPARES, _has_new_value), _DELETE))
_COUNTERS = Effects("add", ("add", "increment", "decrement"), shows=_is_nonzero)
_RELEASE = Effect("release", ("release", "unlock"), lambda *_: True, ("acquire", "lock"))  # it can be acquired again
_LOCKS = Effects("acquire", ("acquire", "lock", "renew", "extend"), (), others=(_RELEASE,))
_QUEUES = Effects("enqueue", ("enqueue",), ("dequeue",))
_TRANSACTIONS = Effects("write", ("w", "write", "append"), ("r", "read", "range"), has_steps=True)

EFFECTS: dict[str, Effects] = {
    **dict.fromkeys(("kv", "register", "cas-register"), _VALUES),
    **dict.fromkeys(("linearizable-counter", "g-counter", "pn-counter"), _COUNTERS),
    **dict.fromkeys(("fifo-queue", "unordered-queue"), _QUEUES),
    **dict.fromkeys(("list-append", "rw-register", "txn-list-append", "txn-rw-register"), _TRANSACTIONS),
    **dict.fromkeys(("predicate", "bank", "flash-sale"), _TRANSACTIONS),
    **dict.fromkeys(("mutex", "fencing-lock", "lease", "fenced-lease"), _LOCKS),
    "carts": Effects("add", ("add",), others=(_REMOVE,)),
    "changes": Effects("change", ("change",), shows=_is_nonzero),
    "kafka": Effects("send", ("send",), ("poll",), has_steps=True),
    "kafka-log": Effects("send", ("send",), ("poll",), others=(_COMMIT,)),
    "ledger": Effects("move", ("move",), ("balance", "past", "look"), _has_version),
    "linearizable-set": Effects("add", ("add", "broadcast"), others=(_REMOVE,)),
    "messages": Effects("send", ("send",)),
    "orders": Effects("add", ("add",)),
    "siblings": Effects("put", ("put",), ("get", "scan"), _is_nonzero, (_DELETE,)),
    "stack": Effects("push", ("push",), ("pop",)),
    "transfers": Effects("transfer", ("transfer",), shows=_differ),
    "unique-ids": Effects("generate", ("generate",), ()),
}
"""By `Workload.model`. An echo changes nothing."""
