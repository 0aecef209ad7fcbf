"""What other machines get of the user's files: the folders of the code that an experiment names, in one archive.

The archive has the sender's absolute paths, so a relative path from one of its folders to another holds in a copy too.
"""

import io
import os
import socket
import stat
import tarfile
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.sent_paths import Selection, UserFiles
from splitbrain.cluster.whole_files import draft_of_folder

MOST_BYTES = 256 << 20  # of a folder
MOST_NAMES = 12  # in a list of a note
UNMENTIONED = (".git", ".gitignore", ".rayignore", ".DS_Store", "__pycache__")  # no run misses them
REMEDY = "move the experiment and the files that it needs into a folder of their own"


class Archive(NamedTuple):
    """The user's files, for another machine."""

    data: bytes
    places: dict[str, tuple[str, int, int] | None]  # the folders and files that it stands for -> their `_identity`
    notes: tuple[str, ...]  # for the user: what it has, and what stays behind


def archive_of(files: UserFiles) -> Archive:
    """Pack the files that `Selection` sends. Raises FabricError."""
    paths: set[Path] = set()
    seen: dict[Path, Path] = {}  # a path -> the outermost place that has it
    sent, warnings = [], []
    # Builds can be too large to send, and the sources and data must not stay behind with them.
    with_builds, without_builds = Selection(files), Selection(files._replace(programs=frozenset()))
    try:
        for place in (*sorted(files.folders), *sorted(files.named)):
            if place in paths:
                continue
            if Path(os.path.expanduser("~")).resolve().is_relative_to(place.resolve()):
                warnings.append(_warning(place, f"it holds your whole home directory; {REMEDY}"))
            elif contents := _contents(place, with_builds) or _contents(place, without_builds):
                sent += [str(place)] * (place not in seen)
                paths.update(path for path, is_sent in contents.items() if is_sent)
                seen = dict.fromkeys(contents, place) | seen
            else:
                reason = f"it has over {MOST_BYTES >> 20} MiB; list what no run needs in .rayignore"
                warnings.append(_warning(place, f"{reason}, or put it on every machine"))
        links, unsent = _links(paths)
        data = _packed(paths, links)
    except OSError as error:
        raise FabricError(f"a file can't be sent to the cluster: {error}; {REMEDY}") from error
    count = sum(not path.is_dir() for path in paths)
    size = f"{count:,} file{'s' * (count != 1)}, {len(data) >> 10:,} KiB"
    note = f"sending to the cluster: {', '.join(sent)} ({size})"
    if staying := _staying(seen, paths):
        note += f"; these stay behind: {_listed(staying)} (`!path` in .rayignore sends one)"
    if unsent:
        note += f"; the targets of these links stay behind: {_listed(list(map(str, unsent)))}"
    notes = [note] if sent else []
    return Archive(data, {str(place): _identity(place) for place in files.folders | files.named}, (*warnings, *notes))


def _warning(place: Path, reason: str) -> str:
    return f"warning: {place} is not sent to the cluster, since {reason}"


def _contents(place: Path, selection: Selection) -> dict[Path, bool] | None:
    """Whether each path of a place is sent; None if that is more than `MOST_BYTES`."""
    contents, size_bytes = {}, 0
    for path, is_sent in selection.walk(place):
        contents[path] = is_sent
        size_bytes += tarfile.BLOCKSIZE + path.lstat().st_size if is_sent else 0
        if size_bytes > MOST_BYTES:
            return None
    return contents


def _staying(seen: dict[Path, Path], paths: set[Path]) -> list[str]:
    """The outermost paths that a copy lacks, relative to their places. Many files of one type come last."""
    in_copy = paths | {parent for path in paths for parent in path.parents}
    staying = [path for path in seen.keys() - in_copy if path.parent in in_copy and path.name not in UNMENTIONED]
    counts = Counter(path.suffix or path.name for path in staying)
    staying.sort(key=lambda path: (counts[path.suffix or path.name], os.path.isdir(path), len(path.parts), path))
    return [str(path.relative_to(seen[path])) for path in staying]


def _links(paths: set[Path]) -> tuple[dict[Path, str], list[Path]]:
    """Where each link leads in a copy, and the links whose targets stay behind.

    Such a target may be private, so it is not sent. The link leads to its absolute path, which a machine may have.
    """
    parents = {parent for path in paths for parent in path.parents}
    links = {path: os.path.realpath(path) for path in paths - parents if path.is_symlink()}
    in_copy = {os.path.realpath(path): path for path in (*sorted(parents), *sorted(paths - links.keys()))}
    unsent = sorted(link for link, target in links.items() if in_copy.get(target) not in paths and os.path.exists(link))
    for link, target in links.items():
        is_absolute = link.readlink().is_absolute()
        if target in in_copy and (in_copy[target] in paths or not is_absolute):
            links[link] = os.path.relpath(in_copy[target], link.parent)
        elif is_absolute:  # such as /bin/sh, which each machine resolves in its own way
            links[link] = os.readlink(link)
    return links, unsent


def _listed(names: list[str]) -> str:
    more = f" and {len(names) - MOST_NAMES:,} more" * (len(names) > MOST_NAMES)
    return ", ".join(name if name.isprintable() else repr(name) for name in names[:MOST_NAMES]) + more


def _packed(paths: set[Path], links: dict[Path, str]) -> bytes:
    data, parents = io.BytesIO(), {parent for path in paths for parent in path.parents}
    with tarfile.open(fileobj=data, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for path in sorted(paths - parents):  # a parent may be a link, through which nothing must be extracted
            if path in links:
                link = archive.gettarinfo(path)
                link.linkname = links[path]
                archive.addfile(link)
            else:
                archive.add(path, recursive=False)
    return data.getvalue()


def _identity(place: str | Path) -> tuple[str, int, int] | None:
    """What distinguishes a file or folder from another one at the same path; None if there is none."""
    try:
        status = os.stat(place)
    except OSError:
        return None
    return socket.gethostname(), status.st_dev, status.st_ino


def is_here(archive: Archive) -> bool:
    """Whether this process needs no copy: it sees the sender's folders, or the same files at the same paths."""
    if all(_identity(place) == identity for place, identity in archive.places.items()):
        return True
    with tarfile.open(fileobj=io.BytesIO(archive.data)) as entries:
        return all(_is_same(entries, entry) for entry in entries)


def _is_same(entries: tarfile.TarFile, entry: tarfile.TarInfo) -> bool:
    path = Path("/", entry.name)
    try:
        if (path.lstat().st_mode ^ entry.mode) & stat.S_IXUSR:
            return False
        content = entries.extractfile(entry) if entry.isfile() else None
        return content is None or content.read() == path.read_bytes()
    except OSError:
        return False


def extract(archive: Archive, copy: Path) -> dict[str, str]:
    """Make a copy, which the processes of a machine may share. Returns each place's path in it. Raises OSError."""
    try:
        if not copy.exists():
            _extract(archive.data, copy)
    except OSError:
        if not copy.exists():  # else another process was faster
            raise
    return {place: f"{copy}{place}" for place in archive.places if os.path.exists(f"{copy}{place}")}


def _extract(data: bytes, copy: Path) -> None:
    with draft_of_folder(copy) as draft, tarfile.open(fileobj=io.BytesIO(data)) as archive:
        draft.chmod(0o700)
        # Links may lead anywhere, as they do for the sender, whose code this process runs anyway.
        archive.extraction_filter = lambda entry, _: entry
        for entry in archive:
            entry.uid, entry.gid, entry.uname, entry.gname = os.getuid(), os.getgid(), "", ""
        archive.extractall(draft)
