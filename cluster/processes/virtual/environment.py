"""The variables and paths that a node sees in virtual time. They don't depend on the user, the shell or the folder.

Even the length of a variable moves a program's memory, and with it a Go program's garbage collections. So a node
inherits only the variables that its settings name, and reaches the user's programs, libraries and modules through fixed
paths in `FIXED`.
"""

import os
import re
import site
import sys
import sysconfig
from pathlib import Path
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.processes.bundle.image import NODE_VARIABLES, has_image, node_image
from splitbrain.cluster.processes.bundle.root import NodeImage
from splitbrain.cluster.processes.environment import named_variables, shared_paths, variables_of
from splitbrain.cluster.processes.executables import users_variable
from splitbrain.cluster.processes.private_folders import CLIENT_DIR, FIXED, NODE_FOLDER
from splitbrain.cluster.processes.virtual.search_paths import (
    SYSTEM_PATH,
    entries_of,
    folders_of,
    link_programs,
    programs_of,
)
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_class import loaded_sources
from splitbrain.cluster.user_modules import imported_beside

PROGRAMS, LIBRARIES, MODULES = f"{FIXED}/bin", f"{FIXED}/lib", f"{FIXED}/modules"
PYTHON_FOLDER, USER_BASE = f"{FIXED}/python", f"{FIXED}/user"
PYTHON = f"{PYTHON_FOLDER}/bin/python{sys.version_info.major}.{sys.version_info.minor}"
PRELOAD = f"{FIXED}/preload.so"  # see preload.c
PRELOAD_FILE = str(Path(__file__).parents[1] / "preload")
PACKAGE = str(Path(__file__).parents[3])
TEMPORARY_PATH = re.compile(r"(?<![\w/.])(?:/tmp|/var/tmp)/[^\s'\":;,*$]+")

WITHOUT_RDRAND = {
    "OPENSSL_ia32cap": "~0x4000000000000000:~0x40000",  # without RDRAND and RDSEED; BoringSSL reads it too
    "GNUTLS_CPUID_OVERRIDE": "0x1",
}
DEFAULTS = {
    "HOME": NODE_FOLDER,
    "USER": "nobody",
    "LANG": "C.UTF-8",
    "TZ": "UTC",
    "LD_PRELOAD": PRELOAD,
    "SPLITBRAIN_TRACKS_SYNCS": "1",  # `sync` reaches only the node's disk, so PostgreSQL's supervisor may call it
    "PYTHONDONTWRITEBYTECODE": "1",
    "PYTHONUSERBASE": USER_BASE,
    **WITHOUT_RDRAND,
}
"""The setting `variables` overrides these."""
SEARCH_PATHS = {"PATH": f"{PROGRAMS}:{SYSTEM_PATH}", "LD_LIBRARY_PATH": LIBRARIES, "PYTHONPATH": MODULES}


class Environment(NamedTuple):
    """What a node's processes start with."""

    variables: dict[str, str]
    mounts: dict[str, str]  # a path in the node -> the file or folder of the machine that it shows
    links: dict[str, str]  # a path in the node -> its target
    programs: dict[str, str]  # a name in `PROGRAMS` -> the program that it starts
    client_folder: str  # on this machine; "" if the experiment names no client file
    shared_paths: tuple[str, ...] | None = None  # those that it may change on the machine; None without `strict_files`
    image: NodeImage | None = None  # in which the server runs

    def install(self, root: Path) -> None:
        """Create the fixed paths, before any process starts. `root` is the node's `/`. Raises OSError."""
        for folder in (PROGRAMS, LIBRARIES, MODULES):
            os.makedirs(f"{root}{folder}", exist_ok=True)
        for link, target in self.links.items():
            os.symlink(target, f"{root}{link}")
        link_programs(f"{root}{PROGRAMS}", self.programs)
        if self.client_folder and CLIENT_DIR not in self.mounts:
            _restore_code(self.client_folder, Path(f"{root}{CLIENT_DIR}"))


def _restore_code(folder: str, target: Path) -> None:
    """Write the Python files that a stored run has kept of a folder that is gone."""
    for source in (*loaded_sources(), *imported_beside().values()):
        if (path := Path(source.path)).is_relative_to(folder) and not (
            copy := target / path.relative_to(folder)
        ).exists():
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(source.text, "utf-8")


def environment_of(node: NodeId, topology: Topology, kind: type[RealServer], settings: RealSettings) -> Environment:
    """The environment of a server, or of a client of its service."""
    inherited = named_variables(settings)
    own_variables = inherited | variables_of(node, topology, kind, settings)
    variables = DEFAULTS | own_variables
    paths = {name: variables.get(name, users_variable(name)) for name in SEARCH_PATHS}
    shared = shared_paths(settings, variables)
    needed = [*map(folders_of, paths.values()), sys.path, TEMPORARY_PATH.findall(repr((settings, inherited)))]
    needed.append([str(way) for path in shared if not path.startswith(NODE_FOLDER) for way in Path(path).parents])
    mounts = _kept_visible([PACKAGE, sys.prefix, sys.base_prefix, *(path for some in needed for path in some)])
    mounts[PRELOAD] = PRELOAD_FILE
    if client_folder := variables.get("CLIENT_DIR", ""):
        variables["CLIENT_DIR"] = CLIENT_DIR
    if os.path.isdir(client_folder):
        mounts[CLIENT_DIR] = client_folder  # no link, since interpreters resolve the path of a script
    for name, fixed in SEARCH_PATHS.items():  # what the file sets is the same for everyone, and may be relative
        variables[name] = os.pathsep.join(filter(None, (settings.environment().get(name), fixed)))
    variables["PYTHON"] = with_fixed_paths(variables["PYTHON"])
    environment = Environment(variables, mounts, _links(paths), programs_of(paths["PATH"]), client_folder)
    if node in topology.servers and has_image(settings):
        image = node_image(settings, WITHOUT_RDRAND | own_variables, python=PYTHON, preload=PRELOAD)
        environment = environment._replace(
            variables=variables | NODE_VARIABLES, mounts=mounts | image.mounts, image=image
        )
    return environment._replace(shared_paths=shared) if settings.strict_files else environment


def with_fixed_paths(command: str) -> str:
    """A built-in system's command, with the paths of Python and of splitbrain as a node has them."""
    command = re.sub(rf"(?<![\w/.]){re.escape(sys.executable)}(?![\w/.-])", PYTHON, command)
    return command.replace(f"{PACKAGE}/", f"{MODULES}/splitbrain/")


def _links(paths: dict[str, str]) -> dict[str, str]:
    links = {}
    # Python finds these without PYTHONPATH, and a link would change tracebacks.
    standard = {sysconfig.get_path("stdlib"), sysconfig.get_config_var("DESTSHARED"), *site.getsitepackages()}
    for variable in ("LD_LIBRARY_PATH", "PYTHONPATH"):
        folders = [folder for folder in folders_of(paths[variable]) if folder not in standard]
        for name, target in entries_of(folders).items():
            links[f"{SEARCH_PATHS[variable]}/{name}"] = target
    return links | {PYTHON_FOLDER: sys.prefix, USER_BASE: site.getuserbase(), f"{MODULES}/splitbrain": PACKAGE}


def _kept_visible(paths: list[str]) -> dict[str, str]:
    """The mounts that keep these paths working, although a node has its own /tmp, /var/tmp, /run and /dev/shm."""
    forms = {form for path in paths if os.path.exists(path) for form in (path, os.path.realpath(path))}
    tops = (re.match(r"(?:/tmp|/var/tmp|/run|/dev/shm)/[^/]+", path) for path in sorted(forms))
    return {top[0]: top[0] for top in tops if top}
