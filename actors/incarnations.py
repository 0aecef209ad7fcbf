"""Per-incarnation numbering of a node's requests (probes, operations, transfers), which replies refer to.

After a restart a node's counters start over, while replies to its earlier requests may still be in flight. So each
incarnation counts in a separate range.
"""

from splitbrain.actors.node import Node, Stored

COUNTER_BITS = 32


def first_number(node: Node) -> int:
    """The first number of this incarnation: above all numbers of earlier ones."""
    return node.incarnation << COUNTER_BITS


def disk_id(node: Node, stored: Stored) -> int:
    """The id of the node's disk: the incarnation that found it empty. Saved on first use; a larger id is a new disk."""
    if "disk" not in stored.facts:
        node.save(disk=node.incarnation)
    return int(stored.facts.get("disk", node.incarnation))
