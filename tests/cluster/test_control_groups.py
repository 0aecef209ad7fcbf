"""What a container may take, as the kernel tells it in the files of both versions of control groups."""

from pathlib import Path

import pytest

from splitbrain.cluster import available_cores, free_memory
from splitbrain.cluster.control_groups import cores_allowed, memory_left_bytes
from splitbrain.experiments.measure.checkers import available_memory

GB = 1_000_000_000


def machine(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text + "\n")
    return root


VERSION_2 = {
    "proc/self/cgroup": "0::/system/job",
    "sys/fs/cgroup/system/memory.max": f"{3 * GB}",
    "sys/fs/cgroup/system/memory.current": f"{2 * GB}",
    "sys/fs/cgroup/system/memory.stat": f"anon 5\ninactive_file {GB // 2}",
    "sys/fs/cgroup/system/cpu.max": "150000 100000",
    "sys/fs/cgroup/system/job/memory.max": "max",
    "sys/fs/cgroup/system/job/cpu.max": "max 100000",
}
VERSION_1 = {
    "proc/self/cgroup": "4:memory:/docker/4f2a\n2:cpu,cpuacct:/docker/4f2a\n0::/",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": f"{3 * GB}",  # in the container its own group is the top
    "sys/fs/cgroup/memory/memory.usage_in_bytes": f"{2 * GB}",
    "sys/fs/cgroup/memory/memory.stat": f"inactive_file 7\ntotal_inactive_file {GB // 2}",
    "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "150000",
    "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000",
}
UNLIMITED = {
    "proc/self/cgroup": "4:memory:/\n2:cpu:/",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
    "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "-1",
    "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000",
}


@pytest.mark.parametrize(
    ("files", "left", "cores"),
    [(VERSION_2, 1.5 * GB, 1.5), (VERSION_1, 1.5 * GB, 1.5), (UNLIMITED, None, None), ({}, None, None)],
    ids=["version-2", "version-1", "unlimited", "no-groups"],
)
def test_the_least_that_is_left_counts(
    tmp_path: Path, files: dict[str, str], left: float | None, cores: float | None
) -> None:
    root = machine(tmp_path, files)
    assert (memory_left_bytes(root), cores_allowed(root)) == (left, cores)


def test_a_containers_limits_are_below_the_machines(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(free_memory, "memory_left_bytes", lambda: 10_000_000)
    monkeypatch.setattr(available_cores, "cores_allowed", lambda: 0.5)
    assert (available_memory.may_take_mb(), available_cores.cores()) == (5, 1)
