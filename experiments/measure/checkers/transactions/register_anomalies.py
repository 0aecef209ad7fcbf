"""Anomalies that registers show without a cycle of transactions."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.measure.checkers.components import components
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.registers import Read, Registers


def intermediate_reads(registers: Registers) -> Iterator[Case]:
    """G1b: a read returned a value that its writer went on to overwrite."""
    for read in registers.reads:
        if (read.key, read.value, read.writer) in registers.overwritten:
            _, key, value = registers.acts.step(read.row)
            description = (
                f"txn {read.node} read {show(value)} in {show_key(key)} from txn {read.writer}, which overwrote it"
            )
            yield case(description, read.node, read.writer, keys=[key])


def _updates(registers: Registers) -> Iterator[tuple[Read, Any]]:
    """Yield the first read of a key by each transaction that then wrote it, with the value written.

    A range read that lacked the key is yielded separately from an ordinary read.
    """
    wrote = {(write.key, write.node): write for write in registers.writes}
    seen = set()
    for read in registers.reads:
        write = wrote.get((read.key, read.node))
        if write is not None and write.row > read.row and (read.key, read.node, read.lacked) not in seen:
            seen.add((read.key, read.node, read.lacked))
            yield read, write.value


def lost_updates(registers: Registers, *, by_ranges: bool = False) -> Iterator[Case]:
    """Several transactions read the same version of a key, and each wrote to it.

    Args:
        by_ranges: yield instead the cases that depend on a range read that lacked the key.
    """
    groups: dict[tuple[int, Any, int], list[Read]] = defaultdict(list)
    for read, _ in _updates(registers):
        groups[read.key, read.value, read.writer].append(read)
    for reads in groups.values():
        single = [read.node for read in reads if not read.lacked]
        nodes = list(dict.fromkeys(read.node for read in reads)) if by_ranges else single
        if len(nodes) > 1 and not (by_ranges and len(single) > 1):
            first_txn, second_txn = nodes[:2]
            _, key, value = registers.acts.step(reads[0].row)
            description = (
                f"txn {first_txn} and txn {second_txn} both read {show(value)} in {show_key(key)} and then wrote to it"
            )
            yield case(description, first_txn, second_txn, keys=[key])


def cyclic_versions(registers: Registers) -> Iterator[Case]:
    """Cycles of values of a key, in which the writer of each value had read the previous one."""
    following: dict[tuple[int, Any, int], list[tuple[int, Any, int]]] = defaultdict(list)
    reader: dict[tuple[int, Any, int], Read] = {}
    for read, value in _updates(registers):
        following[read.key, read.value, read.writer].append((read.key, value, read.node))
        reader[read.key, value, read.node] = read
    cycles: dict[int, list[Read]] = defaultdict(list)
    for version, component in components(following).items():
        cycles[component].append(reader[version])
    for reads in cycles.values():
        nodes, key = sorted(read.node for read in reads), registers.acts.step(reads[0].row)[1]
        writers = " and ".join(f"txn {node}" for node in nodes[:4])
        yield case(f"{writers} each wrote to {show_key(key)} over what another of them wrote", *nodes, keys=[key])
