"""The bug zoo: wrong variants of protocols (mutants), each one small change away from the correct code.

Each file has the mutants of one system, or of one part of it; read `raft_elections.py` first. A system's setting
`mutant` selects one, and hunts and checkers must catch it. To add one, write its class in the file of its protocol,
and list it in that file's table of mutants and in its table of facts (the property that it breaks, and a source).
A mutant that derives from another has both bugs, because the correct code would mask its own; a hunt may find either.
A user-defined mutant stays outside the tree: `mutant` may also name `path/to/file.py:ClassName`.
"""

from splitbrain.actors.node import Actor
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.zoo import (
    clocks,
    distributed,
    dynamo,
    dynamo_members,
    dynamo_moves,
    events,
    keeper,
    lock,
    log,
    multi_raft,
    multi_raft_liveness,
    overload,
    queue,
    raft,
    regions,
    restarts,
    standbys,
    transactions,
    worker,
)
from splitbrain.chaos.zoo.fact import Fact
from splitbrain.cluster.user_class import NoSuchClass, load_class
from splitbrain.lazy_exports import public_name

MUTANTS: dict[str, dict[str, type[Actor]]] = {
    "accounts": distributed.ACCOUNTS,
    "balances": events.BALANCES,
    "broker": log.BROKER,
    "browser": regions.BROWSER,
    "bully": restarts.BULLY,
    "carts": regions.CARTS,
    "dynamo": dynamo.DYNAMO | dynamo_members.MEMBERS | dynamo_moves.MOVES,
    "event-store": events.EVENT_STORE,
    "gossip": restarts.GOSSIP,
    "inbox": distributed.INBOX,
    "keeper": keeper.KEEPER,
    "ledger": events.LEDGER,
    "lock": lock.LOCK,
    "log-client": log.LOG_CLIENT,
    "log-shipping": standbys.LOG_SHIPPING,
    "monitor": standbys.MONITOR,
    "likes": overload.LIKES,
    "multi-raft": multi_raft.MULTI_RAFT | multi_raft_liveness.LIVENESS,
    "outbox": distributed.OUTBOX,
    "queue": queue.QUEUE,
    "raft": raft.RAFT,
    "registers": clocks.REGISTERS,
    "saga": distributed.SAGA,
    "sender": log.SENDER,
    "transactions": transactions.TRANSACTIONS,
    "two-phase-commit": distributed.TWO_PHASE_COMMIT,
    "typed-replica": regions.TYPED_REPLICA,
    "web": overload.WEB,
    "worker": worker.WORKER,
}

FACTS: dict[str, dict[str, Fact]] = {
    "accounts": distributed.ACCOUNTS_FACTS,
    "balances": events.BALANCES_FACTS,
    "broker": log.BROKER_FACTS,
    "browser": regions.BROWSER_FACTS,
    "bully": restarts.BULLY_FACTS,
    "carts": regions.CARTS_FACTS,
    "event-store": events.EVENT_STORE_FACTS,
    "gossip": restarts.GOSSIP_FACTS,
    "dynamo": dynamo.DYNAMO_FACTS | dynamo_members.MEMBERS_FACTS | dynamo_moves.MOVES_FACTS,
    "inbox": distributed.INBOX_FACTS,
    "keeper": keeper.KEEPER_FACTS,
    "ledger": events.LEDGER_FACTS,
    "lock": lock.LOCK_FACTS,
    "log-client": log.LOG_CLIENT_FACTS,
    "log-shipping": standbys.LOG_SHIPPING_FACTS,
    "monitor": standbys.MONITOR_FACTS,
    "likes": overload.LIKES_FACTS,
    "multi-raft": multi_raft.MULTI_RAFT_FACTS | multi_raft_liveness.LIVENESS_FACTS,
    "outbox": distributed.OUTBOX_FACTS,
    "queue": queue.QUEUE_FACTS,
    "raft": raft.RAFT_FACTS,
    "registers": clocks.REGISTERS_FACTS,
    "saga": distributed.SAGA_FACTS,
    "sender": log.SENDER_FACTS,
    "transactions": transactions.TRANSACTIONS_FACTS,
    "two-phase-commit": distributed.TWO_PHASE_COMMIT_FACTS,
    "typed-replica": regions.TYPED_REPLICA_FACTS,
    "web": overload.WEB_FACTS,
    "worker": worker.WORKER_FACTS,
}
"""System -> mutant -> the property that it breaks, and the source."""


def huntable(system: str) -> list[str]:
    """The mutants of a system that a general hunt can find."""
    return sorted(name for name, fact in FACTS[system].items() if fact.hunted)


def is_own(mutant: str) -> bool:
    """Whether a mutant is user-defined, that is, named as `path/to/file.py:ClassName`."""
    return mutant.rpartition(":")[0].endswith(".py")


def mutant_class(system: str, mutant: str) -> type[Actor]:
    """The class of a built-in or user-defined mutant.

    Raises: KeyError if the zoo has no mutant of that name; NoSuchClass if the user's file has no such class, or if it
    is no subclass of the system.
    """
    if not is_own(mutant):
        return MUTANTS[system][mutant]
    kind, correct = load_class(mutant), SYSTEMS[system]
    if not issubclass(kind, correct):
        raise NoSuchClass(f"{mutant}: {kind.__name__} is not a subclass of {public_name(correct)}")
    return kind
