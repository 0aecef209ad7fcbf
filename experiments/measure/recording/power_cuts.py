"""The times at which real servers lost their power."""

from splitbrain.experiments.measure.recording import Recording


def power_cut_ns(recording: Recording, node: int, undone_ns: int) -> int:
    """When a node lost its power. In real time its writes are undone a while later."""
    cuts = (fault for fault in recording.faults if fault.fault == "power_loss" and node in fault.nodes)
    active = (cut.injected_ns for cut in cuts if cut.injected_ns <= undone_ns <= (cut.healed_ns or undone_ns))
    return max(active, default=undone_ns)
