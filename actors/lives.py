"""Numbers of a node's requests (probes, operations, transfers), which the answers carry back.

After a restart a node's counters begin again, while answers to its earlier requests are still on their way. So each
incarnation counts in its own range.
"""

from splitbrain.actors.node import Node, Stored

LIFE_BITS = 32


def first_number(node: Node) -> int:
    """The first number of this incarnation: above all numbers of earlier ones."""
    return node.incarnation << LIFE_BITS


def disk_id(node: Node, stored: Stored) -> int:
    """The incarnation that found the node's disk empty, which is saved then. A larger one means a new disk."""
    if "disk" not in stored.facts:
        node.save(disk=node.incarnation)
    return int(stored.facts.get("disk", node.incarnation))
