"""Text bars for the progress output of benchmarks."""

WIDEST = 60


def bar(blocks: float) -> str:
    """A bar of this many blocks; one longer than WIDEST is cut and ends with a +."""
    return "\N{FULL BLOCK}" * round(blocks) if blocks <= WIDEST else "\N{FULL BLOCK}" * WIDEST + "+"
