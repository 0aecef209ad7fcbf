"""Plain words for the details of faults. The recorded text enters a run's digest, so only its display changes."""

from splitbrain.cluster.journal import FaultInjected
from splitbrain.experiments.measure.recording.recording import FaultRecord
from splitbrain.experiments.text.node_ranges import short_lists, with_ranges

PLAIN = {
    "bit_rot": ("a log item rotten", "with a corrupted log entry"),
    "bounded_inbox": ("may wait", "messages may queue"),
    "corrupt": ("spoiled", "of messages corrupted"),
    "disk_full": ("no room", "without free disk space"),
    "duplicate": ("twice", "of messages duplicated"),
    "half_open": ("hear and are not heard", "can receive, but not send"),
    "lost_writes": ("fsync lies", "fsync succeeds without writing"),
    "misdirected_read": ("one read misdirected", "with one disk read from the wrong place"),
    "partition": ("each talks to a majority of its own", "each server reaches a different majority"),
    "region_cut": (" alone", " cut off"),
    "reorder": (", overtaken", ", so out of order"),
}
"""For each fault, a phrase in its recorded detail and the text that is shown instead."""


def plain_detail(fault: str, detail: str) -> str:
    """A fault's detail as readers see it: "n1 20% of messages corrupted"."""
    return detail.replace(*PLAIN[fault]) if fault in PLAIN else detail


def shown_detail(fault: FaultRecord | FaultInjected) -> str:
    """A fault's detail for a table: in plain words, and with ranges of nodes."""
    return with_ranges(short_lists(plain_detail(fault.fault, fault.detail)))
