"""The versions and the logs of a run's real servers, as text."""

import os
from collections import defaultdict
from pathlib import Path

from splitbrain.cluster.processes.logs import FOLDER
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.results.store import StoredRun, checksums
from splitbrain.experiments.results.store.user_code import kept_code
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.report.elements import folded, note, titled
from splitbrain.experiments.views.report.markup import Child, h
from splitbrain.experiments.views.report.page import Section

SHOWN_BYTES = 30_000  # of the end of each file


def sections(run: StoredRun) -> list[Section]:
    """The section on real servers; empty if the run has none. Raises DamagedRun if one of their files has changed."""
    folder = run.path / FOLDER
    if folder.is_symlink() or not folder.is_dir():
        return []
    checksums.verify_folder(run.path, FOLDER)
    # A link that came with a copied run must not put one of the reader's files on the page.
    files = sorted(path for path in folder.iterdir() if path.is_file() and not path.is_symlink())
    versions = defaultdict(list)
    for path in (path for path in files if path.suffix == ".version"):
        versions[_end_of(path)].append(path.stem)
    parts: list[Child] = [
        (h("h3", f"Version of {', '.join(names)}"), h("pre", text)) for text, names in versions.items()
    ]
    about = f"The last {SHOWN_BYTES // 1000} kB of each. {kind_of(run.plan).about_logs}"
    parts += [h("h3", "Logs"), note(about)]
    parts += [_folded(f"{FOLDER}/{path.name}", _end_of(path)) for path in files if path.suffix == ".log"]
    if (code := kept_code(run.path)) is not None:
        parts += [h("h3", "Your code"), [_folded(Path(file.path).name, file.text) for file in code.files]]
    return [Section("servers", "Servers", titled(kind_of(run.plan).title, parts))]


def _folded(title: str, text: str) -> Child:
    return folded(title, h("pre", printable(text), tabindex="0"))


def _end_of(path: Path) -> str:
    with path.open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - SHOWN_BYTES))
        return printable(file.read().decode(errors="replace").replace("\r\n", "\n"))
