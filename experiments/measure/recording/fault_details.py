"""Plain words for the details of faults. The recorded text enters a run's digest, so only its display changes."""

from splitbrain.cluster.journal import FaultInjected
from splitbrain.experiments.measure.recording.recording import FaultRecord
from splitbrain.experiments.text.node_ranges import short_lists, with_ranges


def plain_detail(fault: str, detail: str) -> str:
    """A fault's detail as readers see it: "n1 20% of messages corrupted"."""
    from splitbrain.chaos.user_fault import built_in_wording  # imported here: a run without faults needs none

    rewords = built_in_wording(fault).rewords
    return detail.replace(*rewords) if rewords else detail


def shown_detail(fault: FaultRecord | FaultInjected) -> str:
    """A fault's detail for a table: in plain words, and with ranges of nodes."""
    return with_ranges(short_lists(plain_detail(fault.fault, fault.detail)))
