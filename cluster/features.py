"""The features that depend on the machine, for `splitbrain doctor` and the tests' skips.

Each is checked with the code that a run uses, which is imported only then.
"""

import re
import subprocess
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.cluster.failures import CannotStep, FabricError

if TYPE_CHECKING:
    from splitbrain.actors.real.server import RealServer, RealSettings

VERSION_TIMEOUT_S = 10


class Feature(NamedTuple):
    """Something that splitbrain can do only on some machines."""

    purpose: str
    problems: Callable[[], Iterable[str]]  # what this machine lacks for it, each with its remedy
    version: Callable[[], str | None] = lambda: None  # of the program behind it, if that is installed
    needs_ray: bool = False  # `problems` omits those of Ray, which takes a second to start


def _ray() -> Iterator[str]:
    """Start a private Ray, and stop it."""
    try:
        from splitbrain.cluster.ray_fabric.startup.cluster_start import HERE, ray_cluster

        with ray_cluster(HERE):
            pass
    except ImportError as error:
        yield f"Ray can't be imported ({error}); reinstall splitbrain with its dependencies"
    except FabricError as error:
        yield str(error)


def _ray_version() -> str | None:
    from importlib import metadata

    return next((found.version for found in metadata.distributions(name="ray")), None)


def _virtual_time() -> Iterator[str]:
    """Step a program that waits for its input."""
    from splitbrain.actors.programs.process import Launch
    from splitbrain.cluster.processes.program import start_process

    try:
        process = start_process(Launch("/bin/sh -c 'read line'", "virtual", seed=1), None)
        try:
            process.step(0, 0, b"")
        finally:
            process.kill()
    except FabricError as error:
        yield error.reason if isinstance(error, CannotStep) else str(error)


def _fixed_addresses() -> Iterable[str]:
    from splitbrain.cluster.processes.program import why_addresses_vary

    return list(_virtual_time()) or filter(None, [why_addresses_vary()])


def _real_servers(*faults: str, **settings: Any) -> Iterator[str]:
    from splitbrain.actors.real.server import RealServer, RealSettings
    from splitbrain.cluster.processes.preflight import problems

    return problems(RealServer, RealSettings(**settings), faults)


def _built_in(system: str, **settings: Any) -> Feature:
    """The feature of a built-in real server."""

    def server() -> tuple[type[RealServer], RealSettings]:
        from splitbrain.actors.systems import SYSTEMS

        kind: Any = SYSTEMS[system]
        return kind, kind.settings_type(**settings)

    def problems() -> Iterator[str]:
        from splitbrain.cluster.processes import preflight

        lacks = list(preflight.problems(*server()))
        yield from lacks
        if not lacks and (error := _server_version(*server()).error):
            yield error

    purpose = f"system: {system}" + "".join(f", {key}: {value}" for key, value in settings.items())
    return Feature(purpose, problems, lambda: _server_version(*server()).number, needs_ray=True)


class _Version(NamedTuple):
    number: str | None = None
    error: str | None = None


def _server_version(kind: type[RealServer], settings: RealSettings) -> _Version:
    """The first version number that its version command prints, or why that fails."""
    from splitbrain.cluster.processes.environment import inherited
    from splitbrain.cluster.processes.preflight import search_path

    environment = inherited(kind) | {"PATH": search_path(kind, settings)}
    command = ["/bin/sh", "-c", f"exec {kind.version_command(settings)}"]
    try:
        ended = subprocess.run(command, env=environment, capture_output=True, timeout=VERSION_TIMEOUT_S, check=True)
    except subprocess.TimeoutExpired:
        return _Version()  # the machine may only be busy
    except subprocess.CalledProcessError as error:
        reason = error.stderr.decode(errors="replace").strip() or f"exit code {error.returncode}"
        return _Version(error=f"`{kind.version_command(settings)}` fails ({reason}); reinstall the program")
    number = re.search(rb"\d+(\.\d+)+", ended.stdout)
    return _Version(number[0].decode() if number else None)


FEATURES = {
    "ray": Feature("--fabric ray, and servers in real time", _ray, _ray_version),
    "virtual-time": Feature("programs on a virtual clock", _virtual_time),
    "fixed-addresses": Feature("a seed repeats a program's memory addresses", _fixed_addresses),
    "real-servers": Feature("real servers in namespaces", _real_servers, needs_ray=True),
    "virtual-servers": Feature("real servers on the simulator", partial(_real_servers, clock="virtual")),
    "fsync-faults": Feature(
        "slow and failing syncs of real servers", partial(_real_servers, "slow_fsync"), needs_ray=True
    ),
    "clock-faults": Feature("wrong clocks of real servers", partial(_real_servers, "clock_jump"), needs_ray=True),
    "etcd": _built_in("etcd"),
    "redis": _built_in("redis"),
    "valkey": _built_in("redis", program="valkey"),
    "postgres": _built_in("postgres"),
}
