"""A register that keeps the value with the latest stamp, and silently drops the other one.

Source: Shapiro and others 2011 (LWW-Register).
"""

from typing import ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, Value


class LastWriter(Message, frozen=True):
    """A last-writer-wins register: a value and the timestamp of its write."""

    operations: ClassVar = ("write",)

    stamp: Stamp = Stamp(0)
    value: Value = None

    @property
    def entries(self) -> int:
        """Always 1: the stamp of the last write."""
        return 1

    def join(self, other: LastWriter) -> LastWriter:
        """The register with the later stamp."""
        return self if self.stamp >= other.stamp else other

    def write(self, at: Stamp, value: Value) -> LastWriter:
        """Write a value. It is lost at once if its stamp is older than the stored one."""
        return LastWriter(at, value)
