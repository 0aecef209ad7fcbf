"""The folder that Maelstrom's users know: store/WORKLOAD/TIME, with the links store/latest and store/current."""

import os
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.formats.writing import edn, edn_lines
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.final_phase import final_servers
from splitbrain.experiments.store import StoreError

STORE = Path("store")
LOGS = "logs"  # in a run's folder
KEYWORD_VALUES = ("valid?", "anomaly-types")  # the keys whose texts are keywords in EDN


def write_results(workload: str, results: Mapping[str, Any], recording: Recording, run: Path) -> Path:
    """Write a run's results, history and node logs, and return their folder. `run` is the run's own folder.

    Raises: StoreError.
    """
    folder = STORE / workload / datetime.now().astimezone().strftime("%Y%m%dT%H%M%S.%f%z")
    history = edn_lines(recording.history, final_servers(recording))
    try:
        (folder / "node-logs").mkdir(parents=True)
        write_atomically(folder / "results.edn", f"{edn_text(results)}\n".encode())
        write_atomically(folder / "results.json", msgspec.json.format(msgspec.json.encode(results)) + b"\n")
        write_atomically(folder / "history.edn", "".join(f"{line}\n" for line in history).encode())
        for name, log in node_logs(recording, run).items():
            write_atomically(folder / "node-logs" / f"{name}.log", log)
        _link(folder / "run", run)
        for link in (STORE / "latest", STORE / "current", folder.parent / "latest"):
            _link(link, folder)
    except OSError as error:
        raise StoreError(f"{error.filename or folder} can't be written: {error.strerror or error}") from error
    return folder


def node_logs(recording: Recording, run: Path) -> dict[str, bytes]:
    """The standard error of each server, by name."""
    paths = {name: run / LOGS / f"{name}.log" for name in map(recording.topology.name, recording.topology.servers)}
    return {name: path.read_bytes() if path.is_file() else b"" for name, path in paths.items()}


def _link(link: Path, target: Path) -> None:
    """Create or replace a relative link in one step, since several commands may share the store."""
    draft = link.with_name(f".{link.name}.{os.getpid()}")
    draft.symlink_to(os.path.relpath(target.resolve(), link.parent.resolve()))
    try:
        draft.replace(link)
    finally:
        draft.unlink(missing_ok=True)


def edn_text(value: Any, column: int = 0, *, is_keyword: bool = False) -> str:
    """Results as Clojure prints them: keys are keywords or numbers, and each entry of a map has its own line."""
    if isinstance(value, Mapping):
        entries = []
        for key, item in value.items():
            name = key if key[0].isdigit() else f":{key}"
            entries.append(f"{name} {edn_text(item, column + len(name) + 2, is_keyword=key in KEYWORD_VALUES)}")
        return "{" + f",\n{' ' * (column + 1)}".join(entries) + "}"
    if is_keyword and isinstance(value, list):
        return "[" + " ".join(f":{item}" for item in value) + "]"
    return f":{value}" if is_keyword and isinstance(value, str) else edn(value)
