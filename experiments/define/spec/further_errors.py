"""Finds further errors in a file with unreadable values, by removing those values and checking the rest.

So most errors are reported in one round. Findings that may be caused by a removed value are dropped.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.experiments.define.spec.checks import check_file
from splitbrain.experiments.define.spec.file_model import Unreadable
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.problem import Finding, Path

RELIED_ON = ("system", "services")
"""Keys that many checks depend on. If one is unreadable, the rest is not checked."""


def check_remainder(plain: dict[str, Any], wrong: Sequence[Path], variants: tuple[str, ...]) -> Iterator[Finding]:
    """Check the rest of a file after removing its unreadable values.

    Args:
        plain: the file's values; the unreadable ones are removed in place.
        wrong: the paths of the values that can't be read.
    """
    if any(path[:1] and path[0] in RELIED_ON and len(path) <= 2 for path in wrong):
        return
    if any(path[:2] == ("cluster", "latency") for path in wrong):  # the default profile has other regions
        return
    if isinstance(steps := plain.get("chaos"), list):  # without a value, a step may lack a required key
        lacking = {path[:2] for path in wrong if path[:1] == ("chaos",) and (len(path) == 2 or len(path) > 3)}
        plain["chaos"] = [_idle(step) if ("chaos", index) in lacking else step for index, step in enumerate(steps)]
        wrong = [path for path in wrong if path[:2] not in lacking]
    if not all(_remove_value(plain, path) for path in wrong):
        return
    if any(path[0] == "cluster" for path in wrong) and not _has_servers(plain):
        return
    try:
        file = file_model().model_validate(plain)
    except Unreadable:
        return
    for path, message in check_file(file, variants):
        if not any(_overlaps(path, other) for other in wrong):
            yield path, message


def _idle(step: Any) -> dict[str, Any]:
    """A step that does nothing, under the name by which others may refer to it."""
    return {"at": "0s", "wait": "1ms", "name": step.get("name") if isinstance(step, dict) else None}


def _remove_value(plain: Any, path: Path) -> bool:
    """Remove a value from its mapping; False if it is not in a mapping. List items stay, to keep their indexes."""
    for part in path[:-1]:
        try:
            plain = plain[part]
        except KeyError, IndexError, TypeError:
            return False
    if not isinstance(plain, dict) or not path or path[-1] not in plain:
        return False
    del plain[path[-1]]
    return True


def _has_servers(plain: dict[str, Any]) -> bool:
    """Whether the servers are still known; faults refer to them."""
    cluster = plain.get("cluster")
    return isinstance(cluster, dict) and ("nodes" in cluster or "regions" in cluster)


def _overlaps(first: Path, second: Path) -> bool:
    """Whether one path is a prefix of the other."""
    shared = min(len(first), len(second))
    return first[:shared] == second[:shared]
