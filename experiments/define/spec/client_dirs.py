"""Gives the experiment's folder, as `client_dir`, to the real services that have no client's file.

It also completes the path of an `image` that an override has set, which no file has resolved.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.relative_paths import FOLDER, image_path

OWN_SERVER = "server"
REAL_SYSTEMS = (OWN_SERVER, "etcd", "postgres", "redis")  # by name, so that no system is imported


def with_client_dirs(tree: Tree, folder: Path) -> Tree:
    """A file's tree, in which each real service that may read $CLIENT_DIR has a folder.

    A built-in server gets one only if the file names the variable, since each variable changes its digests.
    """
    for path, settings in list(_real_systems(tree)):
        image = _entries(settings).get("image")
        if image is not None and isinstance(image.value, str):
            tree = _with_value(tree, (*path, "image"), image_path(image.value, folder))
        given = settings.plain() or {}
        if not isinstance(given, dict) or FOLDER in given or isinstance(given.get("client"), str):
            continue
        is_named = "CLIENT_DIR" in repr((given, overrides.without(tree, ("services",)).plain()))
        if path[-1] == OWN_SERVER or is_named:
            tree = _with_value(tree, (*path, FOLDER), str(folder.resolve()))
    return tree


def _real_systems(tree: Tree) -> Iterator[tuple[tuple[str, ...], Tree]]:
    """The settings of each real system, after their path."""
    top = _entries(tree)
    services = ((("services", name), service) for name, service in _entries(top.get("services")).items())
    for path, choice in ((("system",), top.get("system")), *services):
        yield from (((*path, name), settings) for name, settings in _entries(choice).items() if name in REAL_SYSTEMS)


def _with_value(tree: Tree, path: tuple[str, ...], value: str) -> Tree:
    """Unlike an override, this leaves each key at its line."""
    if not path:
        return Tree(tree.mark, value)
    inner = _with_value(_entries(tree).get(path[0], tree), path[1:], value)
    return replace(tree, value=_entries(tree) | {path[0]: inner}, is_blank=False)


def _entries(tree: Tree | None) -> dict[str, Tree]:
    return tree.value if tree is not None and isinstance(tree.value, dict) else {}
