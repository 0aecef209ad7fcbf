"""Which names the user's own metrics may have.

Each metric becomes a column of the table `runs`, and SQL ignores the letter case of a column's name. So two names
collide if they differ only in that.
"""

from collections.abc import Iterable

COLUMNS_OF_RUNS = (
    *("run", "folder", "group", "created", "experiment", "variant", "fabric", "seed", "duration_s", "state", "ok"),
    *("stopped", "too_small", "commit", "digest", "messages", "wall_s", "virtual_s", "tags", "note", "params"),
)
"""The other columns of that table. A higher layer defines them, and a test checks that none is missing here."""
SHORT_NAMES = ("p50", "p95", "p99")
"""Conditions and `--sort` take these for percentiles of the latency."""


class MetricNames:
    """The names that are in use in one experiment or run."""

    def __init__(self, built_in: Iterable[str]) -> None:
        self._owners = {name: f"the column {name} of the table of runs" for name in COLUMNS_OF_RUNS}
        self._owners |= {name: f"the short name of latency_{name}_ms" for name in SHORT_NAMES}
        self._owners |= {name: f"the built-in metric {name}" for name in built_in}

    def take(self, name: str, kind: str) -> str | None:
        """Give a name to a counter, a gauge or a function. Returns an error if the name is another's."""
        wanted = f"the {kind} {name}"
        owner = self._owners.setdefault(name.lower(), wanted)
        return None if owner == wanted else f"{wanted} collides with {owner}; rename it"
