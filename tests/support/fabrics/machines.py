"""A Ray cluster of test hosts, and runs on it as a user starts them."""

import json
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from support.fabrics.network import CHECKOUT, Host, Network
from support.waiting import PATIENCE_S

from splitbrain import Run, load_run
from splitbrain.cluster.journal import Entry
from splitbrain.cluster.journal_reader import read_journal

REGIONS = ("us-east-1", "eu-west-1", "ap-southeast-1")
STORE = "/home/runs"
RAY = """python -c '
from ray.scripts.scripts import main
from splitbrain.cluster.ray_fabric.startup.cluster_start import without_api_server
from splitbrain.cluster.ray_fabric.startup.ray_init import more_time
with more_time(), without_api_server():
    main()'"""
"""The command `ray`, with more than its 30 s to start on a busy machine, and without its requests to the internet."""
FILE = """
name: hosts
cluster:
  host_loss: stay_down
  regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}
  latency: {us-east-1: {eu-west-1: 1ms, ap-southeast-1: 1ms}, eu-west-1: {ap-southeast-1: 1ms}}
system: {raft: {election_timeout: 1s..2s}}
workload: {register: {clients: 3, rate: 20/s, keys: 4, timeout: 2s}}
check: [linearizable, raft-safety]
"""
"""An experiment without its duration: a server and some clients on each machine."""


class Running:
    """A run that goes on, as `splitbrain run` on the first machine."""

    def __init__(self, head: Host, process: subprocess.Popen[str]) -> None:
        self._head = head
        self._process = process

    def told(self) -> list[Entry]:
        """What its coordinator has recorded so far."""
        journals = self._head.path(STORE).glob("*/journal/conductor.msgpack")
        return [entry for path in journals for entry in read_journal(path, ())]

    def until(self, told: Callable[[Entry], bool]) -> Entry:
        """Wait for something in the coordinator's record."""
        give_up_s = time.monotonic() + PATIENCE_S
        while (found := next(filter(told, self.told()), None)) is None:
            assert self._process.poll() is None, self._process.communicate()
            assert time.monotonic() < give_up_s, "waited in vain"
            time.sleep(0.1)
        return found

    def signal(self, name: str) -> None:
        """Send the command's process a signal."""
        self._head.run(f"kill -{name} $(cat /home/pid)")

    def end(self) -> Ended:
        """Wait for its end."""
        out, err = self._process.communicate(timeout=PATIENCE_S)
        return Ended(self._process.returncode, out, err, self._head.path(STORE))


class Ended:
    """What became of a run."""

    def __init__(self, code: int, out: str, said: str, store: Path) -> None:
        self.code = code
        self.out = out
        self.said = said  # while it went on
        self._store = store

    @property
    def run(self) -> Run:
        """Its record."""
        return load_run("@last", store=self._store)

    @property
    def notes(self) -> str:
        """What it has to say beside its figures."""
        summary = self.run.stored.summary
        return "\n".join(summary.notes) if summary else ""


class Machines:
    """Three machines of different sizes, the first with the head of their Ray cluster, which takes no tasks.

    By default, on the others another version of splitbrain lies in the same folder: one that fails when it is used.
    """

    def __init__(
        self,
        network: Network,
        *,
        ahead_s: Sequence[int],
        joined: Sequence[int] = (1, 2),
        has_status: bool = False,
        has_other_version: bool = True,
    ) -> None:
        self.hosts = [network.add(number, ahead_s=ahead) for number, ahead in enumerate(ahead_s, start=1)]
        self.head = self.hosts[0]
        self.address = f"{self.head.bracketed_ip}:6379"
        monitor = "" if has_status else "--no-monitor"  # the process that `ray status` needs
        self._succeed([self._raylet(0, f"--head --port=6379 --include-dashboard=false {monitor}")])
        self.join(*joined)
        for host in self.hosts[1:] if has_other_version else ():
            for module in ("hosts/host", "tasks"):
                host.path(f"{CHECKOUT}/cluster/ray_fabric/{module}.py").write_text(
                    "raise ImportError('another version')"
                )

    def join(self, *numbers: int) -> None:
        """Add the machines with these indexes to the cluster. Each has as many cores."""
        self._succeed([self._raylet(number, f"--address={self.address}") for number in numbers])

    def _raylet(self, number: int, role: str) -> subprocess.Popen[str]:
        host, offers = self.hosts[number], json.dumps({f"region_{REGIONS[number]}": 1000})
        size = f"--num-cpus={number} --object-store-memory=80000000 --include-log-monitor=false"
        return host.start(f"{RAY} start {role} --node-ip-address={host.ip} {size} --resources='{offers}'")

    @staticmethod
    def _succeed(started: list[subprocess.Popen[str]]) -> None:
        for process in started:
            out, err = process.communicate(timeout=PATIENCE_S)
            assert process.returncode == 0, out + err

    def start(self, experiment: str, command: str = "run --fabric ray", *, address: str = "") -> Running:
        """Start a run, or another command, on an experiment's text. `address`: another name of the head."""
        shutil.rmtree(self.head.path(STORE), ignore_errors=True)
        self.head.path("/home/experiment.yaml").write_text(experiment)
        line = f"splitbrain {command} /home/experiment.yaml --address {address or self.address} --store {STORE}"
        return Running(self.head, self.head.start(f"echo $$ > /home/pid && exec {line}"))

    def left(self) -> list[str]:
        """What runs have left on the machines, but for their record: folders and processes."""
        processes = "^ray::(Host|RunCoordinator)|Pm splitbrain[.]cluster|^sleep 1000"
        look = f"ls -d /tmp/splitbrain-[0-9]*; ps -eo args | grep -E '{processes}'"
        return [line for host in self.hosts for line in host.run(look).stdout.splitlines()]

    def wait_until_nothing_is_left(self) -> None:
        """A folder whose driver was killed takes a minute."""
        give_up_s = time.monotonic() + PATIENCE_S
        while left := self.left():
            assert time.monotonic() < give_up_s, left
            time.sleep(0.5)
