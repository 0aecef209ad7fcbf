"""For user-defined faults.

from splitbrain.faults import DurationNs, Fault, Injected, LinkRule, Target

An experiment names one as `{fault: file.py:ClassName, with: {...}}`.
"""

from typing import TYPE_CHECKING

from splitbrain.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from splitbrain.actors.load import Load
    from splitbrain.actors.message import Message, NodeId
    from splitbrain.actors.settings import (
        MS,
        SECOND,
        BytesPerSecond,
        DurationNs,
        DurationRangeNs,
        Rate,
        Share,
        Size,
        Target,
        TargetPair,
    )
    from splitbrain.chaos.fault import Fault, Injected, NotInjected, Resolve
    from splitbrain.cluster.control import Control, Heal
    from splitbrain.cluster.fault_description import Wording
    from splitbrain.cluster.models.disk import Damage
    from splitbrain.cluster.models.link_rule import LinkRule
    from splitbrain.cluster.models.node_impairments import NodeImpairments
    from splitbrain.cluster.topology import Topology
else:
    __getattr__, __dir__ = lazy_exports(__name__)

# fmt: off
__all__ = [  # noqa: RUF022 - by topic; the comments are the headings of the reference
    # Faults
    "Fault", "Injected", "Resolve", "NotInjected", "Wording",
    # Fault primitives
    "Control", "Heal", "LinkRule", "NodeImpairments", "Damage", "Load", "Topology", "Message", "NodeId",
    # Settings and units
    "Target", "TargetPair", "DurationNs", "DurationRangeNs", "Rate", "Size", "BytesPerSecond", "Share", "MS", "SECOND",
]
# fmt: on
