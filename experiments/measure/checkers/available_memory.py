"""How much memory a checker may use."""

import resource
from pathlib import Path

from splitbrain.cluster.free_memory import free_bytes

SHARE = 0.5  # the share of free memory that a checker may use
UNKNOWN_MB = 1_000  # if the machine's free memory is unknown


def may_take_mb() -> int:
    """Half of the free memory of the machine, the container or this process's own limit, whichever is smallest."""
    left = [free for free in (free_bytes(), _left_to_the_process()) if free is not None]
    return int(min(left) / 1_000_000 * SHARE) if left else UNKNOWN_MB


def _left_to_the_process() -> int | None:
    """The bytes left under `ulimit -v`; None if there is no limit."""
    limit, _ = resource.getrlimit(resource.RLIMIT_AS)
    if limit == resource.RLIM_INFINITY:
        return None
    try:
        pages = int(Path("/proc/self/statm").read_text().split()[0])
    except OSError:
        return limit
    return max(0, limit - pages * resource.getpagesize())
