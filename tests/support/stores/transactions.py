"""Runs of the transactional store, and a judge that knows the order of all versions."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Any

import msgspec
from support.fabrics.scenario import Run, Script, simulate, small_setup
from support.fabrics.shop import services_setup

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Operation
from splitbrain.actors.request import Command
from splitbrain.actors.services.replicated import GroupSettings, Replica
from splitbrain.actors.services.transactions import versions
from splitbrain.actors.services.transactions.client import TransactionClient, TransactionWorkload
from splitbrain.actors.services.transactions.records import Commit
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.control import Control
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.workloads.transactions import ListAppend


def run_store(
    workload: TransactionWorkload,
    level: str = "serializable",
    *,
    kind: type[Transactions] = Transactions,
    servers: int = 1,
    seed: int = 1,
    crashes_ms: Sequence[int] = (),
    down_ms: int = 50,
    lines: Sequence[tuple[int, Any]] = (),
    duration_ns: int = SECOND,
    **settings: Any,
) -> Run:
    """Clients run transactions on a store that keeps all versions. At each of these times a server crashes, in turn.

    Args:
        lines: of a `Script`, besides the crashes.
    """
    if servers > 1:
        settings = {"raft": GroupSettings(snapshot_every=None)} | settings
    parts = [("db", servers, kind, TransactionSettings(level=level, **settings))]
    setup = services_setup(parts, workload, seed=seed, duration_ns=duration_ns)
    clients = msgspec.structs.replace(setup.actors[-1], kind=TransactionClient)
    setup = msgspec.structs.replace(setup, actors=(*setup.actors[:-1], clients))
    cures: list[Any] = []
    lines = [*lines]
    for place, at in enumerate(crashes_ms):
        lines.append((at * MS, lambda control, one=place % servers: cures.append(control.crash((one,)))))
    lines += [((at + down_ms) * MS, lambda _: cures.pop(0)()) for at in crashes_ms]
    many, versions.PRUNE_ABOVE = versions.PRUNE_ABOVE, 1 << 30
    try:
        return simulate(setup, Script(lines))
    finally:
        versions.PRUNE_ABOVE = many


def cut_off(kind: type[Transactions] = Transactions, *, seed: int = 1, writes: float = 0.0) -> Run:
    """Three servers, of which the leader is cut off from the others after a second, together with four clients.

    It goes on leading for all that it knows, while the others elect the next one, and four clients write there.
    """
    settings = TransactionSettings(
        level="two-phase-locking", raft=GroupSettings(snapshot_every=None, check_quorum=False)
    )
    given: dict[str, Any] = {"clients": 4, "keys": 2, "writes_per_key": 1_000_000, "longest": 2, "timeout_ns": 200 * MS}
    pools = [
        ActorSpec(
            TransactionClient,
            ClientSettings(
                name="list-append",
                workload=ListAppend(writes=share, **given),
                processes=tuple(range(4 * pool, 4 * pool + 4)),
                first_fresh=8,
                pool=pool,
                pools=2,
                stop_after_ns=2 * SECOND,
                any_server=True,
            ),
        )
        for pool, share in enumerate((writes, 1.0))
    ]
    setup = small_setup([ActorSpec(kind, settings)] * 3, pools, seed=seed, duration_ns=2 * SECOND)
    cure: list[Any] = []

    def cut(control: Control) -> None:
        leader = next(one.node for one in of_kinds(first.recording.events, RoleChanged) if one.event.role == "leader")
        alone, others = (leader, 3), (*({0, 1, 2} - {leader}), 4)
        rules = [LinkRule(sources=a, targets=b, drop=True) for a, b in ((alone, others), (others, alone))]
        cure.append(control.lay(tuple(rules)))

    first = simulate(msgspec.structs.replace(setup, duration_ns=SECOND), Script())
    return simulate(setup, Script([(SECOND, cut), (1800 * MS, lambda _: cure.pop()())]))


def complaints(run: Run, *, strict: bool = True) -> list[str]:
    """What shows that committed transactions were not carried out one after another; empty if they may have been.

    The versions that the store holds in the end, in their order, give all dependencies: who read what whom wrote (wr),
    who replaced whose (ww), and who read what whom replaced (rw). There is an order if they have no cycle.

    Args:
        strict: whether who began after another one's end must come after it.
    """
    history = [one for one in run.recording.history if one.function == "txn"]
    order = versions_in(run)
    items = {key: _items(values) for key, values in order.items()}
    authors = {item: place for place, one in enumerate(history) for _, _, item in _writes(one)}
    found, after = [], defaultdict(set)
    for values in order.values():
        for earlier, later in pairwise(authors[_last(value)] for value in values):
            after[earlier].add(later)
    committed = {authors[_last(value)] for values in order.values() for value in values}
    for place, one in enumerate(history):
        if one.outcome == "fail" and place in committed:
            found.append(f"{one.result} has failed, and is there")
        if one.outcome != "ok":
            continue
        if any(item not in items.get(key, ()) for _, key, item in _writes(one) if _is_final(one, key, item)):
            found.append(f"{one.result} was acknowledged, and is not there")
        for key, value in _reads(one, order):
            values = [None, *order.get(key, ())]
            if value not in values:
                found.append(f"{one.result} read {value} at {key}, which nobody committed")
                continue
            at = values.index(value)
            if at:
                after[authors[_last(value)]].add(place)
            if at + 1 < len(values):
                after[place].add(authors[_last(values[at + 1])])
    if strict:
        ends = [(one.return_ns, place) for place, one in enumerate(history) if one.outcome == "ok"]
        for place, one in enumerate(history):
            if one.outcome == "ok":
                after_those = (other for end_ns, other in ends if end_ns < one.invoke_ns)
                for other in after_those:
                    after[other].add(place)
    left = _in_cycles(range(len(history)), after)
    if left:
        found.append(f"no order of {[history[place].result for place in left[:6]]}")
    return found


def versions_in(run: Run) -> dict[str, list[Any]]:
    """All committed values of each key, in their order: as the store holds them, or as the log of its servers does."""
    servers = [node.actor for node in run.loop.nodes.values()]
    groups = [actor.raft for actor in servers if isinstance(actor, Replica)]
    if not groups:
        return {key: [one.value for one in kept] for key, kept in run.actor(0).values.by_key.items()}
    raft = max(groups, key=lambda one: one.commit)
    order: dict[str, list[Any]] = {}
    for entry in raft.log.entries[: raft.commit]:
        if isinstance(entry.command, Command):
            for key, value in msgspec.json.decode(entry.command.value, type=Commit).writes:
                order.setdefault(key, []).append(value)
    return order


def _in_cycles(places: Iterable[int], after: dict[int, set[int]]) -> list[int]:
    """The places that no order can have, and those that come after them."""
    before = dict.fromkeys(places, 0)
    for place, later in after.items():
        for other in later - {place}:
            before[other] += 1
    free = [place for place, count in before.items() if not count]
    while free:
        place = free.pop()
        del before[place]
        for other in after[place] - {place}:
            before[other] -= 1
            if not before[other]:
                free.append(other)
    return list(before)


def _writes(one: Operation) -> list[tuple[str, str, Any]]:
    steps: Any = one.value
    return [step for step in steps if step[0] in ("w", "append")]


def _is_final(one: Operation, key: str, item: Any) -> bool:
    """Whether an item must be found in the end: each of a list, the last one of a register."""
    here = [step for step in _writes(one) if step[1] == key]
    return here[-1][2] == item or here[0][0] == "append"


def _items(values: Iterable[Any]) -> set[Any]:
    return {item for value in values for item in (value if isinstance(value, tuple) else (value,))}


def _last(value: Any) -> Any:
    return value[-1] if isinstance(value, tuple) else value


def _reads(one: Operation, order: Iterable[str]) -> list[tuple[str, Any]]:
    """(key, value) that a transaction has read of others, before it wrote the key itself."""
    found, own = [], set()
    steps: Any = one.result
    for f, key, value in steps:
        if f == "r" and key not in own:
            found.append((key, value))
        elif f == "range":
            low, high = key
            there = dict(value)
            found += [(one, there.get(one)) for one in order if low <= one < high and one not in own]
        else:
            own.add(key)
    return found
