"""Finds the files outside its node that a server changes in real time. `stepper/files/outside.c` is for virtual time.

No fault reaches such a file, and all nodes and runs share it. Each call is inspected before the kernel executes it.
It also finds the changes that fail because the server's image is read-only.
"""

import os
import re
import struct
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.cluster.processes.bundle.paths import BUNDLE, ROOT, is_within
from splitbrain.cluster.processes.callers import AT_FDCWD, path_argument, proc_folder, read_memory
from splitbrain.cluster.processes.private_folders import CLIENT_DIR
from splitbrain.cluster.processes.sync_filter import OPENS_TO_WRITE, Call

if TYPE_CHECKING:
    from splitbrain.cluster.processes.bundle.root import NodeImage

MOST_NAMED = 20  # paths of one incarnation
OF_RUNTIMES = re.compile(r"/(__pycache__|hsperfdata_[^/]*)(/|$)")  # of Python and the JVM
OF_THE_KERNEL = ("/proc", "/sys", "/dev")

OPENS = {"open": (None, 0), "openat": (0, 1), "openat2": (0, 1)}
"""Call -> the indexes of the arguments with a file's folder and its path. The flags follow the path."""
WRITES = {"creat": (None, 0), "truncate": (None, 0)}
CREATES = {
    "mkdir": (None, 0),
    "mkdirat": (0, 1),
    "symlink": (None, 1),
    "symlinkat": (1, 2),
    "link": (None, 1),
    "linkat": (2, 3),
}
REMOVES = {
    "rmdir": (None, 0),
    "unlink": (None, 0),
    "unlinkat": (0, 1),
    "rename": (None, 0),
    "renameat": (0, 1),
    "renameat2": (0, 1),
}
REPLACES = {"rename": (None, 1), "renameat": (2, 3), "renameat2": (2, 3)}


class OutsideWrites:
    """Reports each path once. It ignores all calls until `is_active` is set, so that `setup` may write anywhere."""

    def __init__(
        self,
        folder: Path,
        is_private: Callable[[str], bool],
        shared: Iterable[str],
        report: Callable[[str], None],
        *,
        watches_names: bool,
        image: NodeImage | None = None,
        report_refused: Callable[[str], None] = lambda _: None,
    ) -> None:
        """`is_private` accepts the paths in the node's own /tmp and the like. `shared` has those that it may change.

        Without `watches_names` only the calls that write a file are held. A signal can make a held call fail with
        EINTR, which runtimes retry for `open`, but not for `rename` or `unlink`. With an `image`, the calls that
        create a name are held in any case, and `report_refused` gets the paths in it that can't be changed.
        """
        self.calls = frozenset(OPENS | WRITES | (CREATES | REMOVES if watches_names else {}))
        if image is not None:
            self.calls |= CREATES.keys()
        self._image, self._report_refused = image, report_refused
        self.is_active = False
        self._folder, self._is_private, self._report = os.path.realpath(folder), is_private, report
        self._shared = [os.path.realpath(path) for path in shared]
        self._reported: set[str] = set()

    def inspect(self, call: Call) -> None:
        """Report what a waiting call would change outside the node."""
        if not self.is_active or call.name not in self.calls or len(self._reported) >= MOST_NAMED:
            return
        with suppress(OSError, OverflowError, struct.error):  # a bad argument, or the caller was killed
            for path in _changed_by(call):
                if path not in self._reported:
                    self._inspect_change(path, is_written=call.name in OPENS | WRITES)

    def _inspect_change(self, path: str, *, is_written: bool) -> None:
        if _is_read_only_in_image(path):
            if not OF_RUNTIMES.search(path):
                self._reported.add(path)
                self._report_refused(path.removeprefix(ROOT).removeprefix(BUNDLE))
        elif self._is_outside(on_machine := self._on_machine(path), is_written=is_written):
            self._reported.add(path)
            self._report(on_machine)

    def _on_machine(self, path: str) -> str:
        """A node with an image has the client's folder at a fixed path, and at the same one inside the image."""
        in_node = path.removeprefix(ROOT)
        if self._image is None or CLIENT_DIR not in self._image.mounts or not is_within(in_node, CLIENT_DIR):
            return path
        return os.path.realpath(self._image.mounts[CLIENT_DIR]) + in_node.removeprefix(CLIENT_DIR)

    def _is_outside(self, path: str, *, is_written: bool) -> bool:
        if is_within(path, self._folder):
            return is_written and self._has_name_outside(path)
        if any(is_within(path, folder) or is_within(folder, path) for folder in self._shared):
            return False
        if path.startswith(f"{self._folder}.") or self._is_private(path) or OF_RUNTIMES.search(path):
            return False
        if path.endswith(" (deleted)"):  # an open file without a name, behind /proc/self/fd
            return False
        return is_within(path, "/dev/shm") or not any(is_within(path, folder) for folder in OF_THE_KERNEL)

    def _has_name_outside(self, path: str) -> bool:
        """Whether a file in the node's folder is a hard link to one elsewhere."""
        if (file := os.stat(path)).st_nlink == 1:
            return False
        paths = (f"{parent}/{name}" for parent, _, names in os.walk(self._folder) for name in names)
        return sum(os.path.samestat(os.lstat(other), file) for other in paths) < file.st_nlink


def _changed_by(call: Call) -> Iterator[str]:
    """The paths that a call changes, without links. Raises OSError.

    A call that is bound to fail has none, unless the only reason is that its image is read-only.
    """
    caller = proc_folder(call.thread)

    def path_at(folder: int | None, index: int, *, follows_link: bool = False) -> str:
        base = AT_FDCWD if folder is None else call.arguments[folder]
        given = path_argument(caller, base, call.arguments[index], follows_link=follows_link)
        parent, name = os.path.split(given.rstrip("/"))
        path = os.path.normpath(os.path.join(_without_links(parent), name))
        return os.path.realpath(path) if follows_link and os.path.islink(path) else path

    if call.name in OPENS or call.name in WRITES:
        path = path_at(*(OPENS | WRITES)[call.name], follows_link=True)
        if _is_written(path, _open_flags(caller, call)):
            yield path
    if call.name in CREATES and _can_create(path := path_at(*CREATES[call.name])):
        yield path
    if call.name in REMOVES and os.path.lexists(path := path_at(*REMOVES[call.name])) and _can_rename(path):
        yield path
    if call.name in REPLACES and _can_rename(path := path_at(*REPLACES[call.name])):
        yield path


def _without_links(folder: str) -> str:
    """As `os.path.realpath`, which takes ten times as long. Raises OSError."""
    descriptor = os.open(folder, os.O_PATH)
    try:
        return os.readlink(f"/proc/self/fd/{descriptor}")
    finally:
        os.close(descriptor)


def _open_flags(caller: str, call: Call) -> int:
    if call.name in WRITES:
        return os.O_WRONLY | (os.O_CREAT if call.name == "creat" else 0)
    flags = call.arguments[OPENS[call.name][1] + 1]
    return int(struct.unpack("Q", read_memory(caller, flags, 8))[0]) if call.name == "openat2" else flags


def _is_written(path: str, flags: int) -> bool:
    if os.path.isfile(path):
        return bool(flags & OPENS_TO_WRITE & ~os.O_CREAT) and _is_writable(path)
    return bool(flags & os.O_CREAT) and _can_create(path)


def _can_create(path: str) -> bool:
    return not os.path.lexists(path) and _can_rename(path)


def _can_rename(path: str) -> bool:
    return _is_writable(os.path.dirname(path))


def _is_writable(path: str) -> bool:
    return os.access(path, os.W_OK) or _is_read_only_in_image(path)


def _is_read_only_in_image(path: str) -> bool:
    """Whether a file, or the folder of a new one, is a part of the node's image outside its volumes."""
    if not is_within(path, ROOT) or is_within(path, f"{ROOT}/sys"):
        return False
    existing = path if os.path.exists(path) else os.path.dirname(path)
    return bool(os.statvfs(existing).f_flag & os.ST_RDONLY)
