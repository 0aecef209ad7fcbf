"""Finds the user's files that an experiment names, for a cluster: classes, programs and servers alike."""

import os
import re
import shlex
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from msgspec import Struct
from msgspec.structs import asdict

from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.processes.sent_paths import UserFiles, is_code
from splitbrain.cluster.user_modules import imported_beside
from splitbrain.cluster.user_places import is_users_file
from splitbrain.experiments.define.plan.code_digest import texts_with_imports
from splitbrain.experiments.define.spec.program_command import with_absolute_paths
from splitbrain.experiments.define.spec.relative_paths import FOLDER

COMMANDS = (".program.command", ".system.settings.command")  # in a document, and in a plan
PROFILES = (".capacity", ".latency", ".latency.file")  # a hunt's workers read them; a plan has their content
IMAGES = (".server.image", ".system.settings.image")  # in a document, and in a plan
VARIABLES = (".program.inherited_variables", ".system.settings.inherited_variables")  # in a document, and in a plan
CLASS = re.compile(r"(.+\.py):\w+")
IN_CLIENT_DIR = re.compile(r"""\$\{?CLIENT_DIR\}?"?/([^\s"';:|&<>()]+)""")
WORD = re.compile(r"""[^\s"';:|&<>()=]+""")
MODULE = re.compile(r"-m\s+([\w.]+)|\s([\w.]+):[a-z_]")  # python -m app, or uvicorn app:api
SYSTEM_FOLDERS = ("/bin", "/sbin", "/lib", "/usr", "/opt", "/etc", "/nix", "/snap", "/proc", "/sys", "/Library")


def user_files(experiment: object, experiment_folders: Collection[Path] = ()) -> UserFiles:
    """The folders of the code that plans or documents name, and those of their experiment files above that code.

    Args:
        experiment_folders: as `Spec.folders`. A plan does not record them, since they change no run.
    """
    texts = set(_texts(experiment, ""))
    places = (match[1] for _, text in texts if (match := CLASS.fullmatch(text)))
    classes = {_absolute(path) for path in places if os.path.isfile(path) and is_users_file(path)}
    beside = {path.parent for path in classes}
    client_dirs = {_absolute(text) for key, text in texts if key.endswith(f".{FOLDER}") and os.path.isdir(text)}
    projects = {Path.cwd(), *experiment_folders, *beside, *client_dirs} - {Path("/")}
    in_commands = {path for path in _in_commands(texts, beside | client_dirs) if _is_users(path, projects)}
    code = classes | client_dirs | in_commands
    code |= {path.resolve() for path in code if _is_users(path.resolve(), projects)}
    folders = {path if path.is_dir() else path.parent for path in code}
    experiments = {folder for path in code for folder in path.parents if folder in experiment_folders}
    programs = {path if path.is_dir() else path.parent for path in in_commands if path.is_dir() or is_code(path)}
    programs |= client_dirs | (beside if any("CLIENT_DIR" in text for _, text in texts) else set())
    folders |= experiments
    modules = {Path(source.path) for source in imported_beside().values()}
    named = code | {path for path in modules if not beside.isdisjoint(path.parents)}
    scripts = {path for path in named if path.suffix == ".py"} | {folder / "__main__.py" for folder in programs}
    imported = texts_with_imports(scripts)  # which searches the folder of each, even if the file is missing
    named |= {path for path in imported if not folders.isdisjoint(path.parents)}
    profiles = {_absolute(text) for key, text in texts if key.endswith(PROFILES)}
    named |= profiles | {path.resolve() for path in profiles if os.path.islink(path)}
    return UserFiles(
        folders=frozenset(folders),
        named=frozenset(filter(os.path.isfile, named)),
        named_folders=frozenset(experiments | programs),
        programs=frozenset(programs),
        bundles=frozenset(_absolute(text) for key, text in texts if key.endswith(IMAGES) and is_bundle(text)),
        variables=_inherited_by_programs(texts),
    )


def _inherited_by_programs(texts: set[tuple[str, str]]) -> frozenset[str]:
    """The variables that programs inherit, if they are set. Real servers get those of their own machine."""
    if not any(key.endswith(COMMANDS) for key, _ in texts):
        return frozenset()
    return frozenset(text for key, text in texts if key.endswith(VARIABLES) and text in os.environ)


def _texts(value: object, key: str) -> Iterator[tuple[str, str]]:
    """Each text in a value, after the dotted path of its keys."""
    if isinstance(value, str):
        yield key, value
    elif isinstance(value, Struct):
        yield from _texts(asdict(value), key)
    elif isinstance(value, Mapping):
        for name, inner in value.items():
            yield from _texts((name, inner), f"{key}.{name}")
    elif isinstance(value, list | tuple | set | frozenset):
        for inner in value:
            yield from _texts(inner, key)


def _in_commands(texts: set[tuple[str, str]], client_folders: set[Path]) -> Iterator[Path]:
    """The paths in the commands of programs and servers. Some may not exist."""
    for key, text in texts:
        if key.endswith(COMMANDS):
            yield from map(_absolute, filter(os.path.isabs, shlex.split(with_absolute_paths(text, Path()))))
        for name in IN_CLIENT_DIR.findall(text):
            yield from (_absolute(folder / name) for folder in client_folders)
        if "CLIENT_DIR" in text or key.endswith(".run"):
            yield from (path for folder in client_folders for path in _relative_files(text, folder))


def _relative_files(command: str, folder: Path) -> Iterator[Path]:
    """The files in a folder that a shell command may name, as `cd $CLIENT_DIR && ./serve` and `python -m app` do."""
    for word in WORD.findall(command):
        path = _absolute(folder / word)
        if folder in path.parents and os.path.isfile(path):
            yield path
    for name in map("".join, MODULE.findall(command)):
        stem = folder.joinpath(*name.split("."))
        yield from filter(os.path.isfile, (Path(f"{stem}.py"), stem / "__init__.py", stem / "__main__.py"))


def _is_users(path: Path, projects: set[Path]) -> bool:
    """Whether a path in a command is the user's code: neither hidden, nor installed as an interpreter is."""
    project = next((folder for folder in (path, *path.parents) if folder in projects), None)
    is_hidden = any(part.startswith(".") for part in path.relative_to(project or path.anchor).parts)
    if is_hidden or os.path.exists(path.parent.parent / "pyvenv.cfg"):
        return False
    if project is not None:
        return os.path.isfile(path) or os.path.isdir(path)
    is_installed = str(path.parent) in os.get_exec_path() or any(map(path.is_relative_to, SYSTEM_FOLDERS))
    return os.path.isfile(path) and not is_installed


def _absolute(path: str | Path) -> Path:
    return Path(os.path.abspath(path))
