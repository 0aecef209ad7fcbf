"""The folder that Maelstrom's users know: store/WORKLOAD/TIME, with the links store/latest and store/current."""

import json
import os
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

from splitbrain.cluster.processes import logs
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.measure.formats.writing import edn, edn_map
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.folder import RUN_LINK
from splitbrain.experiments.tools.maelstrom.history import history_events, text_row
from splitbrain.experiments.tools.maelstrom.workload_fields import Keyword

STORE = Path("store")


def write_results(workload: str, results: Mapping[str, Any], recording: Recording, run: Path) -> Path:
    """Write a run's results, history and node logs, and return their folder. `run` is the run's own folder.

    Raises: StoreError.
    """
    folder = STORE / workload / datetime.now().astimezone().strftime("%Y%m%dT%H%M%S.%f%z")
    events = list(history_events(recording))
    try:
        (folder / "node-logs").mkdir(parents=True)
        write_atomically(folder / "results.edn", f"{edn_text(results)}\n".encode())
        write_atomically(folder / "results.json", f"{json.dumps(results, indent=2)}\n".encode())
        for name, row in (("history.edn", edn_map), ("history.txt", text_row)):
            write_atomically(folder / name, "".join(f"{row(event)}\n" for event in events).encode())
        for name, log in node_logs(recording, run).items():
            write_atomically(folder / "node-logs" / f"{name}.log", log)
        _link(folder / RUN_LINK, run)
        for link in (STORE / "latest", STORE / "current", folder.parent / "latest"):
            _link(link, folder)
    except OSError as error:
        raise StoreError(f"{error.filename or folder} can't be written: {error.strerror or error}") from error
    return folder


def node_logs(recording: Recording, run: Path) -> dict[str, bytes]:
    """The standard error of each server, by name."""
    paths = {
        name: run / logs.FOLDER / f"{name}.log" for name in map(recording.topology.name, recording.topology.servers)
    }
    return {name: path.read_bytes() if path.is_file() else b"" for name, path in paths.items()}


def _link(link: Path, target: Path) -> None:
    """Create or replace a relative link in one step, since several commands may share the store."""
    draft = link.with_name(f".{link.name}.{os.getpid()}")
    draft.symlink_to(os.path.relpath(target.resolve(), link.parent.resolve()))
    try:
        draft.replace(link)
    finally:
        draft.unlink(missing_ok=True)


def edn_text(value: Any, column: int = 0) -> str:
    """Results as Clojure prints them: keys are keywords or numbers, and each entry of a map has its own line."""
    if isinstance(value, Mapping):
        names = {key: key if key[0].isdigit() else f":{key}" for key in value}
        entries = (f"{name} {edn_text(value[key], column + len(name) + 2)}" for key, name in names.items())
        return "{" + f",\n{' ' * (column + 1)}".join(entries) + "}"
    if isinstance(value, list):
        separator = f"\n{' ' * (column + 1)}" if value and type(value[0]) in (dict, str) else " "
        return "[" + separator.join(edn_text(item, column + 1) for item in value) + "]"
    return f":{value}" if isinstance(value, Keyword) else edn(value)
