"""Shifts or stops the wall clock of a container's commands, with libfaketime. Their monotonic clock stays true.

The library is preloaded, and reads its setting from a file at each call. It can't make a clock drift: it derives a
faked monotonic clock from the wall clock, so both would jump at the heal.
"""

import glob
import mmap
import os
import struct
import time
from collections import defaultdict
from collections.abc import Collection, Iterator
from pathlib import Path

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.processes.init import AGENT
from splitbrain.cluster.whole_files import draft_of

LIBRARY = "libfaketimeMT.so.1"
FOLDERS = ("/usr/local/lib", f"/usr/lib/{os.uname().machine}-linux-gnu", "/usr/lib64", "/usr/lib")
MISSING = (
    "clock faults need libfaketime; install it, as with `apt install libfaketime`, or add its folder to LD_LIBRARY_PATH"
)
OPTIONS = {
    "FAKETIME_NO_CACHE": "1",
    "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    "FAKETIME_FORCE_MONOTONIC_FIX": "0",  # otherwise timed waits on the monotonic clock return at once
    "FAKETIME_FMT": "%s",
    "NO_FAKE_STAT": "1",
}
DEADLINE_FUNCTIONS = (
    *("pthread_cond_init", "pthread_cond_destroy", "pthread_cond_timedwait"),
    *("sem_timedwait", "sem_clockwait", "timer_settime", "timerfd_settime"),
)
"""They convert a deadline that was computed from the faked `clock_gettime`.

`clock_nanosleep` is left out: version 0.9.10 converts its monotonic deadlines too, so that Python's `sleep` fails.
"""
GO_MARKER = b"\xff Go buildinf:"
EXEC_S = 0.1  # a process that has just started needs this long at most to load its libraries

SECTION = struct.Struct("=4xI16xQQI20x")  # of a 64-bit ELF file: type, offset, size and linked section
SYMBOL = struct.Struct("=IxxH16x")  # the offset of its name, and its section
SHT_DYNSYM, VISIBILITY_OFFSET, STV_HIDDEN = 11, 5, 2


def find_library() -> Path | None:
    """The library on LD_LIBRARY_PATH or in the usual folders, or in their subfolders for it."""
    for folder in (*filter(None, os.environ.get("LD_LIBRARY_PATH", "").split(":")), *FOLDERS):
        for pattern in (LIBRARY, f"*faketime/{LIBRARY}"):
            if found := glob.glob(pattern, root_dir=folder):
                return Path(folder, found[0])
    return None


def why_unavailable() -> str | None:
    """Why this machine has no clock faults, with the remedy; None if it has."""
    if (library := find_library()) is None:
        return MISSING
    try:
        _exporting(library.read_bytes(), ())
    except OSError, struct.error, StopIteration, ValueError, IndexError:
        return f"{library} is not a readable 64-bit library; reinstall libfaketime"
    return None


class WallClock:
    """The wall clock of one node, across its restarts."""

    def __init__(self, folder: Path, library: Path, functions: Collection[str]) -> None:
        """Fill `folder` with the setting of a true clock, and a copy of the library that replaces `functions`."""
        self._folder = folder
        self._setting = ""
        self._offset_ns = 0
        self._frozen_at_ns: int | None = None
        exported = {*functions, *(DEADLINE_FUNCTIONS if "clock_gettime" in functions else ())}
        folder.mkdir(parents=True, exist_ok=True)
        with draft_of(folder / LIBRARY, durable=False) as draft:
            draft.write_bytes(_exporting(library.read_bytes(), exported))
        self.set(0, is_frozen=False)

    def variables(self, environment: dict[str, str]) -> dict[str, str]:
        """The variables to add to the environment of the node's commands."""
        library = str(self._folder / LIBRARY)
        lists = {"LD_PRELOAD": library}
        if " " in library:  # a space separates the entries of LD_PRELOAD
            lists = {"LD_PRELOAD": LIBRARY, "LD_LIBRARY_PATH": str(self._folder)}
        joined = {name: ":".join(filter(None, (first, environment.get(name)))) for name, first in lists.items()}
        return OPTIONS | joined | {"FAKETIME_TIMESTAMP_FILE": str(self._folder / "setting")}

    def set(self, offset_ns: int, *, is_frozen: bool) -> None:
        """Set the clock. All processes see the change when this returns."""
        if not is_frozen:
            self._frozen_at_ns = None
        elif self._frozen_at_ns is None:
            self._frozen_at_ns = max(0, time.time_ns() + self._offset_ns)
        self._offset_ns = offset_ns
        setting = f"{offset_ns:+}e-9"  # the library expects the decimal point of the program's locale
        if self._frozen_at_ns is not None:
            setting = "{}.{:09}".format(*divmod(self._frozen_at_ns, SECOND))
        if setting != self._setting:
            self._setting = setting
            with draft_of(self._folder / "setting", durable=False) as draft:
                draft.write_text(f"{setting}\n")


def _exporting(library: bytes, functions: Collection[str]) -> bytearray:
    """A 64-bit ELF library that exports only these of its functions, so that programs call libc for the others."""
    (table,), (count,) = struct.unpack_from("=Q", library, 0x28), struct.unpack_from("=H", library, 0x3C)
    sections = list(SECTION.iter_unpack(library[table : table + count * SECTION.size]))
    _, start, size, link = next(section for section in sections if section[0] == SHT_DYNSYM)
    names, copy = sections[link][1], bytearray(library)
    for offset in range(start, start + size, SYMBOL.size):
        name_offset, section = SYMBOL.unpack_from(library, offset)
        name = library[names + name_offset : library.index(0, names + name_offset)].decode()
        if section and name.lstrip("_") not in functions:
            copy[offset + VISIBILITY_OFFSET] = STV_HIDDEN
    return copy


def why_unreached(container: int) -> str | None:
    """Why a process of a container's commands keeps the true time; None if none does.

    Args:
        container: the id of the process that has created the container.
    """
    for process in _command_processes(container):
        if _why_unreached(process) is not None:
            time.sleep(EXEC_S)
            if (reason := _why_unreached(process)) is not None:
                return reason
    return None


def _why_unreached(process: Path) -> str | None:
    try:
        program, maps = (process / "exe").readlink().name, (process / "maps").read_bytes()
        with (process / "exe").open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
            if content.find(GO_MARKER) >= 0:
                return f"{program} is written in Go, and reads the clock without libc"
    except FileNotFoundError, ProcessLookupError:  # it has exited
        return None
    except PermissionError:
        return f"process {process.name} can't be inspected"
    if maps and LIBRARY.encode() not in maps:
        return f"{program} has not loaded libfaketime: it is linked statically, or was started without LD_PRELOAD"
    return None


def _command_processes(container: int) -> Iterator[Path]:
    """The /proc folders of a container's processes, without process 1, the agent and the agent's children."""
    children: dict[str, list[Path]] = defaultdict(list)
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if AGENT.encode() not in (process / "cmdline").read_bytes().split(b"\0"):
                children[(process / "stat").read_bytes().rpartition(b")")[2].split()[1].decode()].append(process)
        except OSError:  # it has exited, or belongs to another user
            continue
    pending = [process for init in children[str(container)] for process in children[init.name]]
    while pending:
        yield (process := pending.pop())
        pending += children[process.name]
