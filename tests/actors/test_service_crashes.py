"""Services that crash, on the simulator: what their disks keep, and what nobody hears any more."""

import pytest
from support.fabrics.scenario import Run, Script, simulate
from support.fabrics.shop import Part, services_setup

from splitbrain.actors.flow import Failed
from splitbrain.actors.history import CallBegan, Return
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Workload
from splitbrain.cluster.journal import Entry
from splitbrain.experiments.measure.workloads.register import Register


class Ledger(Service):
    """Writes down that it begins, calls, and writes down that it has ended. A restart goes on with what is open."""

    logs = {"orders": tuple[str, str]}

    def start(self) -> None:
        self.orders = dict(self.node.load().logs.get("orders", ()))
        for order, state in self.orders.items():
            if state == "begun":
                self.spawn(self.carry_out(order))

    async def on_write(self, key: str, value: int) -> None:
        order = f"{key}/{value}"
        if order not in self.orders:
            self.note(order, "begun")
            await self.carry_out(order)

    async def carry_out(self, order: str) -> None:
        try:
            while True:
                try:
                    await self.call("store", "take", order)
                    break
                except Failed:
                    await self.sleep(20 * MS)
            self.note(order, "done")
        finally:
            self.orders[order] = "over"

    def note(self, order: str, state: str) -> None:
        self.orders[order] = state
        self.node.append("orders", [(order, state)])


class Taker(Service):
    """Takes each order once."""

    logs = {"taken": str}

    def start(self) -> None:
        self.taken = list(self.node.load().logs.get("taken", ()))

    def on_take(self, order: str) -> None:
        if order not in self.taken:
            self.taken.append(order)
            self.node.append("taken", [order])


def entries_of(run: Run, kind: type) -> list[Entry]:
    return [entry for entry in run.entries if isinstance(entry.item, kind)]


CRASHES = ((500, 0), (900, 2), (1300, 1))  # (ms, node)


@pytest.fixture
def writes() -> Workload:
    return Register(clients=4, rate=200, keys=2, mix={"write": 1.0}, timeout_ns=500 * MS)


@pytest.mark.parametrize("seed", range(3))
def test_a_write_ahead_log_survives_crashes(seed, writes: Workload):
    """Every write that was answered, and every one that was begun, reaches the store once."""
    settings = ServiceSettings(timeout_ns=100 * MS)
    parts: tuple[Part, ...] = (("ledger", 2, Ledger, settings), ("store", 1, Taker, settings))
    cures = []
    crashes = [(at * MS, lambda control, node=node: cures.append(control.crash((node,)))) for at, node in CRASHES]
    starts = [((at + 200) * MS, lambda _: cures.pop(0)()) for at, _ in CRASHES]
    run = simulate(services_setup(parts, writes, seed=seed, drain_ns=3 * SECOND), Script([*crashes, *starts]))
    store = run.actor(2)
    answered = [entry for entry in entries_of(run, Return) if entry.item.outcome == "ok"]
    begun = {order for ledger in (0, 1) for order in run.actor(ledger).orders}
    assert len(answered) > 100
    assert set(store.taken) == begun
    assert len(store.taken) == len(set(store.taken))


class Tidy(Service):
    """Holds a lock on disk while it waits, and lets go of it in the end."""

    logs = {"locks": tuple[str, int]}

    def start(self) -> None:
        self.found = list(self.node.load().logs.get("locks", ()))

    async def on_write(self, key: str, value: int) -> None:
        self.node.append("locks", [(key, value)])
        try:
            await self.sleep(10 * SECOND)
        finally:
            self.node.append("locks", [(key, -value)])
            self.call("tidy", "write", key, 0)


@pytest.mark.parametrize("fsync_ns", [0, MS])
def test_what_a_flow_does_while_its_node_crashes_reaches_neither_disk_nor_network(fsync_ns):
    """Not even a disk on which everything is durable at once."""
    asked = Register(clients=3, rate=100, mix={"write": 1.0}, timeout_ns=5 * SECOND)
    cures = []
    lines = [(SECOND, lambda control: cures.append(control.crash((0,)))), (SECOND + 1, lambda _: cures.pop()())]
    parts: tuple[Part, ...] = (("tidy", 1, Tidy, ServiceSettings()),)
    run = simulate(services_setup(parts, asked, fsync_ns=fsync_ns), Script(lines))
    assert len(run.actor(0).found) == 3
    assert all(value > 0 for _, value in run.actor(0).found)
    assert not entries_of(run, CallBegan)
