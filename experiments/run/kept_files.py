"""Keeps the copies of real servers' folders only if their run is not ok, and says so in its summary."""

import shutil
from pathlib import Path

import msgspec

from splitbrain.cluster.processes.node_files import FOLDER, LEFT_OUT
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.text.amounts import size_text
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import near


def keep_or_remove_files(run: Path, summary: Summary) -> Summary:
    """Remove the copies of a run that is ok or was interrupted. For any other, add a note about them."""
    folder = run / FOLDER
    if summary.ok or summary.interrupted or not any(path.is_file() for path in folder.rglob("*")):
        shutil.rmtree(folder, ignore_errors=True)
        return summary
    return msgspec.structs.replace(summary, notes=(*summary.notes, f"{_kept(folder)}; {_left_out(folder)}"))


def _kept(folder: Path) -> str:
    servers = sorted(path for path in folder.iterdir() if path.is_dir())
    files = [path for server in servers for path in server.rglob("*") if path.is_file()]
    size = size_text(sum(path.stat().st_blocks * 512 for path in files))
    names = ", ".join(server.name for server in servers)
    return f"kept {counted(len(files), 'file')} of {names} ({size} on disk) in {near(folder)}"


def _left_out(folder: Path) -> str:
    lines = [line for path in sorted(folder.glob(f"*{LEFT_OUT}")) for line in path.read_text("utf-8").splitlines()]
    if not lines:
        return "left out none"
    more = f" and {len(lines) - 1:,} more, listed in *{LEFT_OUT} there" if lines[1:] else ""
    return f"left out {lines[-1]}{more}"
