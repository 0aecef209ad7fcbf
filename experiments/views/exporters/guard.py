"""Refuses an output that would destroy something. Every command and function calls it before its slow work.

An output may replace only an empty file, or one of its own format. No format is that of an experiment file, so none is
ever replaced. A table must also pass `exported_tables.guard_table`, once its columns are known.
"""

import os
from collections.abc import Iterable
from pathlib import Path

from splitbrain.cluster.store_folders import OWN_FILE, RUN
from splitbrain.cluster.whole_files import is_stream
from splitbrain.experiments.results.store.checksums import CHECKSUMS
from splitbrain.experiments.results.store.description import SUMMARY, is_run_folder
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.output_formats import FORMATS, KNOWN_ENDINGS, Format, start_of

REPORT = "report.html"  # a run's page, which is the only output in its folder


def guard_output(path: Path | None, form: str | None, *, inputs: Iterable[str | Path] = ()) -> None:
    """Raise BadRequest unless an output may be written to a path. Nothing is written.

    Args:
        path: None if the user wants no such output.
        form: its key in FORMATS; None if the user has asked to replace a file whatever it holds, as with `--force`.
        inputs: the files that the command reads. They need not exist.
    """
    if path is None:
        return
    with writing(path):
        if is_stream(path):  # writing to it replaces nothing
            return
        target = Path(os.path.realpath(path))
        reason = _why_needed(target, inputs)
        if reason is None and form is not None:
            reason = _why_other_content(target, FORMATS[form]) or _why_other_ending(path, FORMATS[form])
    if reason is not None:
        raise BadRequest(f"{path} is not written, because {reason}")


def _why_needed(target: Path, inputs: Iterable[str | Path]) -> str | None:
    """Whose file a path without links is, with the remedy; None if it belongs neither to a store nor to the inputs."""
    for folder in filter(_is_stored_run, target.parents):
        if target != folder / REPORT:
            return f"it is in the stored run {folder.name}; choose a place outside that folder"
    if not target.exists():
        return None
    if OWN_FILE.fullmatch(target.name):
        return "it is a file of a store; choose another name"
    if any(os.path.exists(given) and target.samefile(given) for given in inputs):
        return "this command reads it; choose another name"
    return None


def _is_stored_run(folder: Path) -> bool:
    """A copy of a run may have any name. A plan alone is not enough, since a project may hold a `plan.json`."""
    if not is_run_folder(folder):
        return False
    return RUN.fullmatch(folder.name) is not None or (folder / CHECKSUMS).exists() or (folder / SUMMARY).exists()


def _why_other_content(target: Path, form: Format) -> str | None:
    if not target.exists():
        return None
    start = start_of(target)
    if not start or form.recognises(start, target.suffix.lower()):
        return None
    return f"it exists and is not {form.title}; choose another name, or delete it"


def _why_other_ending(path: Path, form: Format) -> str | None:
    ending = path.suffix.lower()
    if ending in form.endings or ending not in KNOWN_ENDINGS:
        return None
    return f"{ending} is not an ending for {form.title}; end its name in {form.endings[0]}"
