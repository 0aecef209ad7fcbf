"""`splitbrain replay` of a Ray run with recorded inputs: feed them to the same handlers, and compare the outputs."""

from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from rich.console import Console

from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.flight import FOLDER, DamagedFlight, flights_of, merged
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.sim.flight_replay import FlightLoop, ReplayDiverged
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.all_settings import for_rerun
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoredRun, StoreError, load_recording
from splitbrain.experiments.results.store.checksums import verify_folder
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.output import NOT_OK, OK, Answer


class Flight(NamedTuple):
    """A run whose nodes' inputs were saved by the flight recorder."""

    plan: Plan
    folder: Path
    files: list[Path]
    revision: int  # of the emulator that made it


def recorded_run(target: str, store: Path) -> StoredRun | None:
    """The run of the store that a target names; None if it is a file, or names none. Raises DamagedRun."""
    if Path(target).is_file():
        return None
    try:
        return find_run(store, target)
    except DamagedRun:
        raise
    except StoreError:
        return None


def fabric_of(target: str, store: Path) -> str:
    """The fabric of the run that a target names; the simulator if it names a file."""
    stored = recorded_run(target, store)
    return SIMULATOR if stored is None else stored.plan.fabric


def recorded_flight(target: str, store: Path) -> Flight | None:
    """The run that a target names; None if there is none, or its inputs were not recorded. Raises DamagedRun."""
    stored = recorded_run(target, store)
    if stored is not None:
        verify_folder(stored.path, FOLDER)
    files = [] if stored is None else flights_of(stored.path)
    if stored is None or not files:
        return None
    return Flight(to_run(for_rerun(stored.plan)), stored.path, files, stored.plan.revision)


def replay_inputs(loop: FlightLoop, flight: Flight, until_ns: int | None) -> Answer | None:
    """Replay the recorded inputs up to a given time. Returns an answer only if the replay diverges from the run.

    Raises: DamagedRun; BadRequest if the recording can't be read.
    """
    try:
        loop.run(merged(flight.files, _kills(flight)), until_ns)
    except ReplayDiverged as parted:
        return _divergence_answer(loop, parted)
    except DamagedFlight as error:
        raise DamagedRun(flight.folder / FOLDER, str(error)) from error
    except (msgspec.MsgspecError, KeyError) as error:
        raise BadRequest(f"what the flight recorder wrote can't be replayed: {error}") from error
    return None


def _kills(flight: Flight) -> list[tuple[int, NodeId]]:
    """The time and node of each process kill, which the killed process could not record itself."""
    events = load_recording(flight.folder).events
    return [(e.time_ns, e.node) for e in events if isinstance(e.event, NodeStopped) and e.event.killed_process]


def _divergence_answer(loop: FlightLoop, divergence: ReplayDiverged) -> Answer:
    difference, name = divergence.difference, loop.setup.topology.name
    document = {
        "same": False,
        "node": name(difference.node),
        "time_ms": difference.time_ns / 1e6,
        "given": difference.given,
    }
    document |= {"what": difference.what, "expected": difference.expected, "got": difference.got}

    def view(out: Console) -> None:
        out.print(
            f"not the run that was recorded: {name(difference.node)} at {difference.time_ns / 1e6:.6f} ms",
            soft_wrap=True,
        )
        out.print(f"given     {difference.given}", soft_wrap=True)
        out.print(f"expected  {_shown(difference.expected)} {difference.what}", soft_wrap=True)
        out.print(f"got       {_shown(difference.got)}", soft_wrap=True)

    return Answer(document, view, NOT_OK)


def _shown(output: Any) -> str:
    return "nothing" if output is None else str(output)


def same_flight(loop: FlightLoop) -> Answer:
    """The answer when the replay matched the recording, with counts by node."""
    name = loop.setup.topology.name
    nodes = {
        name(node): {
            "starts": loop.starts[node],
            "inputs": loop.inputs[node],
            "outputs": loop.compared[node],
            "raised": loop.raised.get(node),
        }
        for node in sorted(loop.inputs)
    }

    def view(out: Console) -> None:
        for node in sorted(loop.inputs):
            failed = f"; its handler raised {loop.raised[node]}" if loop.raised.get(node) else ""
            out.print(
                f"{name(node)}  {counted(loop.starts[node], 'start')}, {counted(loop.inputs[node], 'input')}, "
                f"{counted(loop.compared[node], 'output')} as recorded{failed}",
                soft_wrap=True,
            )
        out.print("the same run: with the recorded inputs, every node did what it did on Ray")

    return Answer({"same": True, "nodes": nodes}, view, OK)
