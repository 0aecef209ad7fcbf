"""Makes the machine's shell run in any image, whether that has another C library, or no shell and no library at all.

The shell's own dynamic loader starts it, and is told where its libraries are.
"""

import os
import re
import subprocess
from functools import cache
from typing import NamedTuple

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.bundle.paths import SHELL

MACHINES_SHELL = "/bin/sh"
LIBRARIES = f"{SHELL}/lib"
LIBRARY_LINE = re.compile(r"^\s*([^/\s]+) => (/.+) \(0x", re.MULTILINE)  # of ldd, for glibc and musl
LOADER_LINE = re.compile(r"^\s*(/\S+) .*\(0x", re.MULTILINE)


class Shell(NamedTuple):
    """A shell that needs no file outside `SHELL`. Its process is named `sh`, which `terminate.py` relies on."""

    command: tuple[str, ...]
    mounts: dict[str, str]  # a path in the node -> the file of the machine that it shows


@cache
def machines_shell() -> Shell:
    """Raises FabricError."""
    try:
        listing = subprocess.run(["ldd", MACHINES_SHELL], env={"PATH": os.defpath}, capture_output=True, text=True)
    except OSError as error:
        raise FabricError(f"a server from an image needs the program ldd ({error.strerror}); install it") from error
    if (loader := LOADER_LINE.search(listing.stdout)) is None:  # it is linked statically
        return Shell((f"{SHELL}/sh",), {f"{SHELL}/sh": MACHINES_SHELL})
    mounts = {f"{SHELL}/sh": loader[1], f"{LIBRARIES}/sh": MACHINES_SHELL}
    for name, path in LIBRARY_LINE.findall(listing.stdout):
        mounts[f"{LIBRARIES}/{name}"] = path
    return Shell((f"{SHELL}/sh", "--library-path", LIBRARIES, f"{LIBRARIES}/sh"), mounts)
