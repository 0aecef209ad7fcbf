"""What an export leaves out: each omission is a warning on standard error, and is in the document of `--json`."""

from collections import Counter
from collections.abc import Iterable
from typing import Any

from splitbrain.experiments.views.terminal.output import warn


class Omissions:
    """Collects the omissions of one command."""

    def __init__(self, warnings: Iterable[str] = ()) -> None:
        self._warnings: list[str] = []
        self._counts: Counter[str] = Counter()
        for message in warnings:
            self.warn(message)

    def warn(self, message: str) -> None:
        """Print a warning, unless it was printed before."""
        if message not in self._warnings:
            self._warnings.append(message)
            warn(message)

    def count(self, name: str, count: int, message: str) -> None:
        """Add to the count of this name, and warn if that adds anything. The count is appended to the message."""
        self._counts[name] += count
        if count:
            self.warn(f"{message}: {count:,}")

    def document(self) -> dict[str, Any]:
        """The keys for `--json`."""
        return {"warnings": self._warnings, "omitted": dict(self._counts)}
