"""Limits on the size of the faults that a system claims to survive. They complement `Actor.beyond_model`."""

import msgspec


class Bound(msgspec.Struct, frozen=True):
    """A limit of the fault model: the system survives `fault` while the absolute value of `field` is at most `most`."""

    fault: str  # the fault's name in files
    field: str
    most: float
    because: str
