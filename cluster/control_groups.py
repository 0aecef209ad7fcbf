"""A container's limits: those of the control groups that this process is in, of version 1 and 2.

Source: the kernel's `admin-guide/cgroup-v1/memory.rst`, `scheduler/sched-bwc.rst` and `admin-guide/cgroup-v2.rst`.
"""

from collections.abc import Iterator
from pathlib import Path

UNLIMITED = 1 << 60  # version 1 writes a huge number where there is no limit


def memory_left_bytes(root: Path = Path("/")) -> int | None:
    """The free memory of the control group that has the least left; None if none has a limit.

    Args:
        root: the folder that holds `proc` and `sys`.
    """
    left = []
    for folder in _groups("memory", root):
        limit = _number(folder, "memory.max") or _number(folder, "memory.limit_in_bytes")
        if limit is not None and limit < UNLIMITED:
            used = _number(folder, "memory.current") or _number(folder, "memory.usage_in_bytes") or 0
            left.append(max(0, limit - used + _cache_bytes(folder)))
    return min(left, default=None)


def cores_allowed(root: Path = Path("/")) -> float | None:
    """The groups' limit on processor time, in cores; None if none has a limit."""
    shares = []
    for folder in _groups("cpu", root):
        quota, _, period = _text(folder, "cpu.max").partition(" ")
        quota, period = quota or _text(folder, "cpu.cfs_quota_us"), period or _text(folder, "cpu.cfs_period_us")
        if quota.isdecimal() and period.isdecimal() and int(period):
            shares.append(int(quota) / int(period))
    return min(shares, default=None)


def _groups(controller: str, root: Path) -> Iterator[Path]:
    """The folders of the groups that this process is in, up to the top. In a container the path may be the host's."""
    top = root / "sys/fs/cgroup"
    for line in _text(root / "proc/self", "cgroup").splitlines():
        _, names, path = line.split(":", 2)
        if names and controller not in names.split(","):
            continue
        base = top / controller if names else top
        folder = base / path.strip("/")
        yield from (group for group in (folder, *folder.parents) if group.is_relative_to(base) and group.is_dir())


def _cache_bytes(folder: Path) -> int:
    """Memory that counts as used, though the system frees it when a process needs memory."""
    fields = dict(line.split(" ", 1) for line in _text(folder, "memory.stat").splitlines() if " " in line)
    return int(fields.get("total_inactive_file", fields.get("inactive_file", 0)))


def _number(folder: Path, name: str) -> int | None:
    text = _text(folder, name)
    return int(text) if text.isdecimal() else None


def _text(folder: Path, name: str) -> str:
    try:
        return (folder / name).read_text().strip()
    except OSError:
        return ""
