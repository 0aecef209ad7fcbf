"""`splitbrain bench commands`: the time of short commands such as `list` and `explain`, each in a new process."""

import tempfile
from collections.abc import Callable
from pathlib import Path

from splitbrain.benchmarks.store import TRIES, fill, least_times

COMMANDS = {
    "help": ("--help",),
    "list": ("list",),
    "list_faults": ("list", "faults"),
    "show": ("show", "@last", "--json"),
    "explain": ("explain", "partition"),
    "validate": ("validate", "leader-election"),
    "new": ("new", "first", "--force"),
}


def figures(progress: Callable[[object], None], *, small: bool = False) -> dict[str, float]:
    """Each command's wall time and CPU time. CPU time is more reliable on a busy machine."""
    results: dict[str, float] = {}
    with tempfile.TemporaryDirectory() as folder:
        store = Path(folder) / "runs"
        fill(store, 1)
        for name, command in COMMANDS.items():
            took = least_times(command, store, tries=1 if small else TRIES)
            results |= {f"{name}_s": took.clock_s, f"{name}_cpu_s": took.cpu_s}
            progress(f"{name:<12} {took.clock_s:.2f} s, {took.cpu_s:.2f} s of CPU")
    return results
