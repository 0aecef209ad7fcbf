"""A network of test hosts: machines with addresses, clocks, disks and processes of their own, made of namespaces.

    with Network() as network:
        first, second = network.add(1), network.add(2, ahead_s=9000)
        first.run("ray start --head ...")
        second.cut(first)

The addresses exist inside only, and nothing has a way out. All of it ends with the process that made it.
"""

import os
import subprocess
from pathlib import Path
from types import TracebackType

from support.waiting import PATIENCE_S

CHECKOUT = Path(__file__).parents[3]
INIT = Path(__file__).with_name("init.sh")
SWITCH = "ip link add switch type bridge && ip link set switch up && echo $$ && read -r"
SUBNET = "10.77.0"
IPV6_SUBNET = "fd77:"


class Host:
    """One machine."""

    def __init__(self, number: int, switch: str, ahead_s: int, venv: Path | None, *, is_ipv6: bool) -> None:
        self.ip = f"{IPV6_SUBNET}:{number}" if is_ipv6 else f"{SUBNET}.{number}"
        self.bracketed_ip = f"[{self.ip}]" if is_ipv6 else self.ip  # as it is written before a port
        self._family = "ip6" if is_ipv6 else "ip"
        spaces = ["--mount", "--pid", "--uts", "--ipc", "--net", "--time", f"--monotonic={ahead_s}"]
        self._first = _begin([*spaces, "bash", str(INIT), str(number), str(CHECKOUT), str(venv or "")])
        self._venv = venv or CHECKOUT / ".venv"
        self._pid = _line_of(self._first)
        port = f"port{number}"
        for line in (
            f"link add {port} type veth peer name eth0 netns {self._pid}",
            f"link set {port} master switch up",
        ):
            _done(["nsenter", "-t", switch, "--net", "ip", *line.split()])
        address = f"{self.ip}/64 nodad" if is_ipv6 else f"{self.ip}/24"
        for line in (f"addr add {address} dev eth0", "link set eth0 up", "link set lo up"):
            _done(["nsenter", "-t", self._pid, "--net", "ip", *line.split()])

    def start(self, command: str, **variables: str) -> subprocess.Popen[str]:
        """Start a shell's line in the checkout's copy; what it prints can be read."""
        env = {
            "HOME": "/home",
            "LANG": "C.UTF-8",
            "PATH": f"{self._venv}/bin:{os.environ['PATH']}",
            "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", ""),
            "RAY_USAGE_STATS_ENABLED": "0",
            **variables,
        }
        return subprocess.Popen(
            ["nsenter", "-a", "-t", self._pid, "bash", "-c", f"cd '{CHECKOUT}' && {command}"],
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    def run(self, command: str, *, timeout_s: float = 120, **variables: str) -> subprocess.CompletedProcess[str]:
        """The same, to its end."""
        process = self.start(command, **variables)
        try:
            out, err = process.communicate(timeout=timeout_s)
        except subprocess.TimeoutExpired:
            process.kill()
            raise
        return subprocess.CompletedProcess(command, process.returncode, out, err)

    def path(self, inside: str) -> Path:
        """Where this process finds a file of the host's."""
        return Path(f"/proc/{self._pid}/root{inside}")

    def cut(self, *others: Host) -> None:
        """Drop all that comes from these hosts and goes to them."""
        rules = f"table {self._family} cut {{\n"
        for hook, side in (("input", "saddr"), ("output", "daddr")):
            drops = "; ".join(f"{self._family} {side} {other.ip} drop" for other in others)
            rules += f"chain {hook} {{ type filter hook {hook} priority 0; {drops}; }}\n"
        _done(["nsenter", "-t", self._pid, "--net", "nft", "-f", "-"], rules + "}\n")

    def heal(self) -> None:
        """Let everything pass again."""
        _done(["nsenter", "-t", self._pid, "--net", "nft", "delete", "table", self._family, "cut"])

    def power_off(self) -> None:
        """End all of its processes at once. The others see a machine that answers nothing any more."""
        _end(self._first)


class Network:
    """Hosts that reach each other, by IPv4 or by IPv6 only."""

    def __init__(self, *, is_ipv6: bool = False) -> None:
        self._is_ipv6 = is_ipv6

    def __enter__(self) -> Network:
        self.hosts: list[Host] = []
        self._switch = _begin(["--net", "bash", "-c", SWITCH])
        self._pid = _line_of(self._switch)
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        for host in self.hosts:
            host.power_off()
        _end(self._switch)

    def add(self, number: int, *, ahead_s: int = 0, venv: Path | None = None) -> Host:
        """A host at 10.77.0.`number` or fd77::`number`, whose monotonic clock is ahead, as if started earlier."""
        self.hosts.append(Host(number, self._pid, ahead_s, venv, is_ipv6=self._is_ipv6))
        return self.hosts[-1]


def _begin(command: list[str]) -> subprocess.Popen[str]:
    """Start a process in new namespaces. It ends when this one does, by whatever means: its standard input closes."""
    return subprocess.Popen(
        ["unshare", "--kill-child", *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )


def _line_of(process: subprocess.Popen[str]) -> str:
    """What it says once it is ready: its number."""
    assert process.stdout is not None
    return process.stdout.readline().strip()


def _end(process: subprocess.Popen[str]) -> None:
    process.kill()
    process.communicate()


def _done(command: list[str], text: str = "") -> None:
    subprocess.run(command, input=text, text=True, check=True, timeout=PATIENCE_S)
