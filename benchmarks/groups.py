"""`splitbrain bench groups`: the cost and gain of many Raft groups on the same servers, compared with a single one.

On Ray all hosts share this machine, so more leaders give more commits only while some cores are idle; see `cores_...`
and `cpu_us_commit_...`. With a machine for each server, `splitbrain run multi-raft` shows the gain.
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any, ClassVar

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.failures import BenchmarkFailed
from splitbrain.cluster.fabric import ActorSpec, DiskModel

TURNS = 3
SERVERS = 3
KEYS = 256
WINDOW = 256  # commands in flight
WARM_UP_S, RUN_S = 2, 4


class Spread(load.Window):
    """A client that writes many keys, and sends to the servers round-robin."""

    def write(self) -> None:
        self.serial += 1
        if self.serial % load.REPORT_EVERY == 0:
            self.asked_ns[self.serial] = self.node.monotonic_ns()
        self.ask(self.serial)

    def ask(self, serial: int) -> None:
        """Send a write to the server whose turn it is."""
        command = Command(serial % 1024, serial, "write", f"k{serial % KEYS}", serial)
        self.node.send(serial % SERVERS, Request(command))

    def on_redirect(self, _: NodeId, redirect: Redirect) -> None:
        """Resend the write: the server knew no leader."""
        self.ask(redirect.serial)

    handlers: ClassVar = {Reply: load.Window.on_reply, Redirect: on_redirect}


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time of 1,000 idle groups relative to a busy one, and the commit rate on Ray of 10 groups to one."""
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    results, turns = idle_groups(progress, small=small), 1 if small else TURNS
    progress("1 group and 10 on Ray, in turn")
    with ray_cluster(None):
        sides = {groups: partial(commits, groups, small=small) for groups in (1, 10)}
        fastest = alternate(sides, rounds=turns, best=max)
    for groups, (rate_s, cores) in fastest.items():
        results |= {f"commits_s_{groups}": rate_s, f"cores_{groups}": cores}
        results[f"cpu_us_commit_{groups}"] = cores * 1e6 / rate_s
    return results | {"ten_groups_ratio": results["commits_s_10"] / results["commits_s_1"]}


def idle_groups(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time of 10 simulated seconds: 1,000 groups at 1 operation/s in all, and one group at 1,000/s."""
    turns, groups, rate = (1, 10, "10/s") if small else (TURNS, 1000, "1000/s")
    progress(f"{groups:,} idle groups and a busy one, in turn")
    sides = {"idle": partial(simulated_cpu_s, groups, "1/s"), "busy": partial(simulated_cpu_s, 1, rate)}
    idle_s, busy_s = alternate(sides, rounds=turns, best=min).values()
    return {"idle_1000_cpu_s": idle_s, "busy_1_cpu_s": busy_s, "idle_groups_ratio": idle_s / busy_s}


def simulated_cpu_s(groups: int, rate: str) -> float:
    """Processor time of a simulated run of 10 s."""
    from splitbrain.experiments.run.trial import try_document

    document: dict[str, Any] = {
        "name": "bench-groups",
        "services": {"db": {"nodes": 5, "groups": groups, "raft": {"replicas": 3}}},
        "workload": {"register": {"clients": 20, "rate": rate, "keys": 64}},
        "duration": "10s",
        "check": [],
    }
    began_s = time.process_time()
    if reasons := try_document(document).reasons:
        raise BenchmarkFailed(f"the run of {groups:,} groups failed: {'; '.join(reasons.values())}")
    return time.process_time() - began_s


def commits(groups: int, *, small: bool = False) -> tuple[float, float]:
    """Replies per second on Ray with this many groups, and how many cores the hosts used."""
    from splitbrain.benchmarks.on_ray import SMALL_S, answers_s_and_cores

    warm_up_s, run_s = SMALL_S if small else (WARM_UP_S, RUN_S)
    settings = MultiRaftSettings(groups=groups, replicas=SERVERS, batch=1024)
    setup = load.setup(
        "bench-groups",
        (*(ActorSpec(MultiRaft, settings),) * SERVERS, ActorSpec(Spread, load.WindowSettings(window=WINDOW))),
        servers=SERVERS,
        inside_region_rtt_ns=0,
        disk=DiskModel(fsync_ns=0, real=True),
        duration_ns=round((warm_up_s + run_s) * SECOND),
    )
    return answers_s_and_cores(setup, warm_up_s)
