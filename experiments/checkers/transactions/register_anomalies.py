"""Anomalies that registers show without a cycle of transactions."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.checkers.components import components
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.transactions.registers import Read, Registers
from splitbrain.experiments.checkers.transactions.telling import Case, case


def intermediate_reads(registers: Registers) -> Iterator[Case]:
    """G1b: a read shows what its writer then overwrote."""
    for read in registers.reads:
        if (read.key, read.value) in registers.overwritten:
            _, key, value = registers.acts.step(read.row)
            what = f"txn {read.node} read {show(value)} in {show(key)} from txn {read.writer}, which overwrote it"
            yield case(what, read.node, read.writer)


def _updates(registers: Registers) -> Iterator[tuple[Read, int]]:
    """Each first read of a transaction of a key that it then wrote, and the value that it wrote."""
    wrote = {(write.key, write.node): write for write in registers.writes}
    seen = set()
    for read in registers.reads:
        write = wrote.get((read.key, read.node))
        if write is not None and write.row > read.row and (read.key, read.node) not in seen:
            seen.add((read.key, read.node))
            yield read, write.value


def lost_updates(registers: Registers) -> Iterator[Case]:
    """Several transactions read the same value of a key, and each wrote to it."""
    groups: dict[tuple[int, Any], list[Read]] = defaultdict(list)
    for read, _ in _updates(registers):
        groups[read.key, read.value].append(read)
    for reads in groups.values():
        if len(reads) > 1:
            one, other = reads[:2]
            _, key, value = registers.acts.step(one.row)
            what = f"txn {one.node} and txn {other.node} both read {show(value)} in {show(key)} and then wrote to it"
            yield case(what, one.node, other.node)


def cyclic_versions(registers: Registers) -> Iterator[Case]:
    """Cycles of values of a key, in which the writer of each value had read the previous one."""
    following: dict[tuple[int, Any], list[tuple[int, Any]]] = defaultdict(list)
    writer: dict[tuple[int, Any], int] = {}
    for read, value in _updates(registers):
        following[read.key, read.value].append((read.key, value))
        writer[read.key, value] = read.node
    cycles: dict[int, list[int]] = defaultdict(list)
    for version, component in components(following).items():
        cycles[component].append(writer[version])
    for nodes in cycles.values():
        row = next(write.row for write in registers.writes if write.node == nodes[0])
        writers = " and ".join(f"txn {node}" for node in sorted(nodes)[:4])
        yield case(
            f"{writers} each wrote to {show(registers.acts.step(row)[1])} over what another of them wrote", *nodes
        )
