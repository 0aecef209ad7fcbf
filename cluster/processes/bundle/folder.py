"""Recognizes a bundle. The walks over a user's folders skip it, since it is large and its links point outside."""

import hashlib
import os
from pathlib import Path

CONFIG_FILE, UMOCI_FILE, ROOT_FOLDER = "config.json", "umoci.json", "rootfs"


def is_bundle(folder: str | Path) -> bool:
    return all(os.path.exists(os.path.join(folder, name)) for name in (UMOCI_FILE, CONFIG_FILE, ROOT_FOLDER))


def fingerprint(bundle: str | Path) -> str:
    """A hash that changes whenever the image's configuration or one of its files does.

    It reads no content: every change sets the ctime of a file, or of its folder.
    """
    digest = hashlib.sha256()
    digest.update(_status_line(os.path.realpath(os.path.join(bundle, CONFIG_FILE))))
    for parent, folders, files in os.walk(os.path.realpath(os.path.join(bundle, ROOT_FOLDER))):
        folders.sort()
        for name in (os.curdir, *sorted(files)):
            digest.update(_status_line(os.path.join(parent, name)))
    return digest.hexdigest()


def _status_line(path: str) -> bytes:
    try:
        status = os.lstat(path)
    except OSError:
        return b"unreadable\n"
    return b"%d %d %d\n" % (status.st_ino, status.st_size, status.st_ctime_ns)
