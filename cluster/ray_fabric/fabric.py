"""The Ray fabric: each node in a Ray actor's process, messages over ZeroMQ, real time."""

import math
import time
from collections.abc import Callable, Collection
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import Any

import ray

from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import TOO_LATE_NS, FabricError, FabricResult, Progress, Setup
from splitbrain.cluster.guard.watchdog import warn
from splitbrain.cluster.processes.sent_paths import UserFiles
from splitbrain.cluster.ray_fabric.connection import check_head, from_head, is_client, kill, result_of
from splitbrain.cluster.ray_fabric.coordination.coordinator import CoordinatorActor, Finish
from splitbrain.cluster.ray_fabric.coordination.whole_journals import check_whole
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.memory import refuse_too_large
from splitbrain.cluster.ray_fabric.payload import Sent, pack, send
from splitbrain.cluster.ray_fabric.reservation import reserve_all
from splitbrain.cluster.ray_fabric.run_folder import on_drivers_node, recording_folder
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster
from splitbrain.cluster.ray_fabric.startup.ray_init import last_line
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.cluster.start_time import write_start
from splitbrain.cluster.user_state import has_users_servers

START_TIMEOUT_S = 90.0
CALL_TIMEOUT_S = 30.0
WATCH_EVERY_S = 0.2
BUSY_SHARE = 1 / 3  # of a run's time; hosts with slow handlers make each other wait for less

NOTHING = Finish(messages=0, start_s=0.0, memory_mb=0.0, lag_p99_ns=0, notes=())

_warned: set[str] = set()  # each run has its own layout, but a command prints each warning once


def run(
    setup: Setup,
    director: Director,
    folder: Path,
    watch: Callable[[Progress], None],
    *,
    address: str | None = None,
    apart: bool = False,
    machines: Collection[str] | None = None,
    files: UserFiles | None = None,
    **_: Any,
) -> FabricResult:
    """Run a setup on Ray. Implements `splitbrain.cluster.fabric.Fabric`.

    Args:
        address: of a running Ray cluster; None starts one on this machine for this run.
        apart: treat every Ray node as a separate machine, even if several share one; for tests.
        machines: the ids of the Ray nodes that the caller has reserved; None: wait for all of the run's regions.
        files: the machines of a running cluster get copies of them.
    """
    (folder / "journal").mkdir(parents=True, exist_ok=True)
    if not joins_cluster(address):
        refuse_too_large(setup)
    with (
        ray_cluster(address),
        recording_folder(setup, folder, sent := send(files, address)) as recording,
        reserve_all(setup, watch) if machines is None and joins_cluster(address) else nullcontext(machines) as reserved,
    ):
        began_s = time.monotonic()
        show = partial(_show_stage, setup, watch)
        coordinator = _start_coordinator(setup, director, recording, show, apart=apart, machines=reserved, sent=sent)
        interrupted = False
        failure: FabricError | None = None
        try:
            write_start(folder, _call(coordinator.begin.remote()))
            failure = _watch_to_the_end(coordinator, watch)
        except KeyboardInterrupt:
            interrupted = True
        finally:
            finish, unfinished = _finish(coordinator)
        if finish.stuck and interrupted:
            warn("\n".join(finish.stuck))
        elif finish.stuck:
            unfinished = f"the run can't end: {'; '.join(finish.stuck)}"
        if failure or (unfinished and not interrupted):  # SIGTERM to the process group ends a private Ray too
            for note in _output_notes(finish, str(folder)):  # an error has no notes
                warn(note)
            raise failure or FabricError(unfinished)
        wall_s = time.monotonic() - began_s
    if not (interrupted := interrupted or finish is NOTHING):
        check_whole(folder, finish.journals)
    return _result(setup, finish, wall_s, interrupted=interrupted)


def _result(setup: Setup, finish: Finish, wall_s: float, *, interrupted: bool) -> FabricResult:
    too_small = _too_small(setup, finish)
    return FabricResult(
        digest=None,
        messages=finish.messages,
        wall_s=wall_s,
        virtual_s=None,
        interrupted=interrupted,
        notes=finish.notes + _output_notes(finish, "the run's folder") + too_small,
        too_small=bool(too_small),
        start_s=finish.start_s,
        memory_mb=finish.memory_mb,
        machines=finish.machines,
    )


def _output_notes(finish: Finish, folder: str) -> tuple[str, ...]:
    """A note that names the files with the handlers' output, if there are any."""
    if not finish.outputs:
        return ()
    first, *others = finish.outputs
    files = f"{first} and {len(others):,} more" if others else first
    return (f"what handlers printed or logged is in {files}, in {folder}",)


def _watch_to_the_end(coordinator: Any, watch: Callable[[Progress], None]) -> FabricError | None:
    """Follow the run to its end. Returns the reason if it failed."""
    over, failure, warned = False, None, 0
    while not over:
        time.sleep(WATCH_EVERY_S)
        check_head()
        progress, over, failure = _call(coordinator.progress.remote())
        for line in progress.warnings[warned:]:
            warn(line)
        warned = len(progress.warnings)
        watch(progress)
    return failure


def _too_small(setup: Setup, finish: Finish) -> tuple[str, ...]:
    """The time of a built-in handler is the emulator's, but that of a user's handler is part of the system."""
    if finish.lag_p99_ns <= TOO_LATE_NS:
        return ()
    if has_users_servers(setup) and finish.machine_lag_share < BUSY_SHARE:
        return ()
    late_ms = finish.lag_p99_ns / 1e6
    return (f"machine too small: one handler in a hundred ran more than {late_ms:.0f} ms after its time",)


def _start_coordinator(
    setup: Setup,
    director: Director,
    folder: Path,
    show: Callable[[str], None],
    *,
    apart: bool,
    machines: Collection[str] | None,
    sent: Sent | None,
) -> Any:
    show("starting the coordinator")
    options = CoordinatorActor.options(
        name=f"{setup.name}/conductor",
        num_cpus=0,
        max_restarts=0,
        max_concurrency=4,
        scheduling_strategy=on_drivers_node(),  # where the folder is
    )
    what = pack((setup, director), sent)
    coordinator = from_head(
        partial(options.remote, what, folder, apart=apart, has_driver=not is_client(), machines=machines)
    )
    began_s, patience_s = time.monotonic(), scaled_by_load(START_TIMEOUT_S)
    try:
        hosts = result_of(coordinator.host_count.remote(), patience_s)
        patience_s += hosts * (time.monotonic() - began_s)  # each host may take as long as the coordinator did
        _warn_once(result_of(coordinator.layout_warnings.remote(), patience_s))
        _await_stages(coordinator, coordinator.prepare.remote(patience_s), show, patience_s)
        if setup.has_containers:
            _await_stages(coordinator, coordinator.boot.remote(), show, math.inf)
    except ray.exceptions.GetTimeoutError as error:
        kill(coordinator)
        raise FabricError(
            f"Ray placed or started no host within {patience_s:.0f} s: the machine or cluster has "
            "no room left. Look at `ray status`, end other runs, or use fewer nodes"
        ) from error
    except ray.exceptions.RayError as error:
        kill(coordinator)
        if isinstance(cause := getattr(error, "cause", None), FabricError):
            raise cause from error
        raise FabricError(f"the hosts could not be started: {last_line(error)}") from error
    except KeyboardInterrupt:
        kill(coordinator)
        raise
    return coordinator


def _warn_once(lines: tuple[str, ...]) -> None:
    for line in lines:
        if line not in _warned:
            _warned.add(line)
            warn(line)


def _show_stage(setup: Setup, watch: Callable[[Progress], None], stage: str) -> None:
    watch(Progress.before_start(setup.duration_ns, stage))


def _await_stages(coordinator: Any, call: Any, show: Callable[[str], None], patience_s: float) -> None:
    """Wait for a call, and show its stages. Raises RayError; GetTimeoutError if one stage takes `patience_s`."""
    shown, deadline_s = "", time.monotonic() + patience_s
    while not ray.wait([call], timeout=WATCH_EVERY_S)[0] and time.monotonic() < deadline_s:
        check_head()
        stage = result_of(coordinator.stage.remote(), scaled_by_load(START_TIMEOUT_S))
        if stage != shown:
            shown, deadline_s = stage, time.monotonic() + patience_s
            show(stage)
    result_of(call, WATCH_EVERY_S)


def _call(reference: Any) -> Any:
    try:
        return result_of(reference, scaled_by_load(CALL_TIMEOUT_S))
    except ray.exceptions.RayError as error:
        raise FabricError(f"the coordinator of the run does not respond: {last_line(error)}") from error


def _finish(coordinator: Any) -> tuple[Finish, str | None]:
    """End the run's actors. Returns the coordinator's report and any error, since raising could hide an earlier one."""
    try:
        return result_of(coordinator.finish.remote(), scaled_by_load(CALL_TIMEOUT_S)), None
    except ray.exceptions.RayError as error:
        return NOTHING, f"the run could not be ended in order: {last_line(error)}"
    except FabricError as error:
        return NOTHING, str(error)
    except KeyboardInterrupt:
        return NOTHING, None
    finally:
        kill(coordinator)
