"""Writes a finding: a header (`spec/finding_header.py`, which also reads it) above an experiment of one run.

Its paths are relative to its own folder, so that it can be committed, or moved with its project.
"""

import os
import tempfile
from collections.abc import Mapping, Sequence
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec.structs import replace

from splitbrain.cluster.processes.hashes import short_hashes
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.code_digest import code_digest, plan_digest
from splitbrain.experiments.define.plan.file_paths import map_plan_paths
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.dumper import Dumper
from splitbrain.experiments.define.spec.finding_header import Header, comments_of
from splitbrain.experiments.define.spec.relative_paths import map_paths, resolve_paths
from splitbrain.experiments.run.fresh_runs import own_hash_seed
from splitbrain.experiments.run.trial import plan_of_drawn, try_plan
from splitbrain.experiments.text.short_path import without_folders
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document

LISTS = ("chaos", "check", "expect", "order")
SOURCE = "<finding>"


def write_finding(
    path: Path, header: Header, document: Mapping[str, Any], *, project: Sequence[Path] = (), may_run: bool = True
) -> None:
    """Write a finding, and create its folder. Raises OSError.

    Args:
        document: its paths are absolute, or relative to the current folder.
        project: the folders whose files move with the finding; by default those around its store.
        may_run: whether real servers may be run first, for the header's digest and the hashes of their programs.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    project = project or project_around(path.parent)
    document = made_absolute(document, Path())
    header = header if header.file_digest else _with_digests(header, document, may_run=may_run)
    document = made_relative(document, path.parent, project)

    def shortened(rows: Sequence[str]) -> tuple[str, ...]:
        return tuple(without_folders(row, project) for row in rows)

    header = replace(
        header,
        reason=without_folders(header.reason, project),
        summary=shortened(header.summary),
        story=shortened(header.story),
        notes=shortened(header.notes),
    )
    write_atomically(path, finding_text(header, document).encode())


def _with_digests(header: Header, document: Mapping[str, Any], *, may_run: bool) -> Header:
    """A header with what a replay needs to tell whether the file, its code or a server was changed."""
    try:
        plan = plan_of_drawn(document)
        if may_run and kind_of(plan).has_containers and kind_of(plan).can("simulate"):
            trial = try_plan(plan)
            header = replace(header, programs=short_hashes(trial.programs))
            if header.is_repeatable and not header.digest:  # it was not shrunk
                header = replace(header, digest=trial.digest or "")
    except Exception:  # the finding matters more, and its code may have been edited meanwhile
        return header
    code = code_digest(plan)
    return replace(header, file_digest=plan_digest(plan), code_digest=code, hash_seed=own_hash_seed() if code else "")


def write_plan(path: Path, plan: Mapping[str, Any]) -> None:
    """Write the plan of a finding that has no document, as JSON without a header. Raises OSError."""
    project = project_around(path.parent)
    plan = map_plan_paths(plan, lambda named: _relative(named, path.parent, project))
    write_atomically(path, msgspec.json.encode(plan))


def finding_text(header: Header, document: Mapping[str, Any]) -> str:
    """The text of a finding."""
    comments = comments_of(replace(header, version=written_by()))
    return comments + yaml_of(document)


def written_by() -> str:
    """The name and version of this splitbrain."""
    return f"splitbrain {own_version()}"


def own_version() -> str:
    """This splitbrain's version."""
    try:
        return version("splitbrain")
    except PackageNotFoundError:
        return "of a source tree"


# paths


def project_around(folder: Path) -> list[Path]:
    """The folders that may move with a folder of a store: all that contain it.

    The root is left out, as are the home folder and the temporary folder unless the store is right in them. What
    shares only these with a finding, such as /usr/bin/node, belongs to the machine.
    """
    folder, home = folder.resolve(), Path(os.path.expanduser("~")).resolve()
    shared = {home, *home.parents, Path(tempfile.gettempdir()).resolve()} - {folder.parent.parent}
    return [outer for outer in (folder, *folder.parents[:-1]) if outer not in shared]


def made_absolute(document: Mapping[str, Any], folder: Path) -> Document:
    """A document with absolute paths for the files that it names in this folder."""
    resolved: Document = resolve_paths(tree_of(document, SOURCE), folder).plain()
    return resolved


def made_relative(document: Mapping[str, Any], folder: Path, project: Sequence[Path]) -> Document:
    """The inverse of `made_absolute`, for the files inside the project's folders."""
    changed: Document = map_paths(tree_of(document, SOURCE), lambda path: _relative(path, folder, project)).plain()
    return changed


def _relative(path: str, folder: Path, project: Sequence[Path]) -> str:
    """The way from a folder to an existing absolute path inside the project; any other text unchanged."""
    if not (os.path.isabs(path) and os.path.exists(path)):
        return path
    real = Path(path).parent.resolve() / Path(path).name  # a program may be a link, and depend on its name
    if not any(real.is_relative_to(root) for root in project):
        return path
    way = os.path.relpath(real, folder.resolve())
    return way if way.startswith("../") else f"./{way}"


def folders_of(document: Mapping[str, Any]) -> set[Path]:
    """The folders of the files that a document names."""
    return {path if os.path.isdir(path) else path.parent for path in paths_in(document)}


def paths_in(document: Mapping[str, Any]) -> set[Path]:
    """The absolute paths of the files and folders that a document names."""
    paths = set()

    def note(path: str) -> str:
        if os.path.isabs(path):
            paths.add(Path(path))
        return path

    map_paths(resolve_paths(tree_of(document, SOURCE), Path()), note)
    return paths


# YAML as a person would write it


def yaml_of(document: Mapping[str, Any]) -> str:
    """A document as YAML, with one line per key and per step."""
    return "".join(_key(key, value) for key, value in document.items())


def _key(key: str, value: Any) -> str:
    if isinstance(value, list) and value and key in LISTS:
        return f"{key}:\n" + "".join(f"  - {_flow(item)}\n" for item in value)
    return f"{key}: {_flow(value)}\n"


def _flow(value: Any) -> str:
    """A value in one line."""
    dumped: str = yaml.dump(
        value, Dumper=Dumper, default_flow_style=True, sort_keys=False, width=1 << 20, allow_unicode=True
    )
    return dumped.removesuffix("\n").removesuffix("\n...")
