"""A metric: how much of the load is reads."""

from splitbrain.checks import Metric, Sample


def _reads(sample: Sample) -> float | None:
    """Reads among all operations."""
    asked = len(sample.operations)
    return sum(one.function == "read" for one in sample.operations) / asked if asked else None


READS_SHARE = Metric("reads_share", "share", "reads / operations", _reads, labels=("region",))
