"""A program that writes files in many ways. `AFTER_POWER_LOSS` is what must remain of each."""

import ctypes
import errno
import mmap
import os
import struct
import threading

from support.linux_calls import RWF_DSYNC, libc, pwritev2, submit

DURABLE = (
    *("before-sync", "appended", "overwritten", "truncated", "renamed", "moved-in", "other-descriptor", "thread"),
    *("read-only", "dsync", "dsync-renamed", "dsync-reopened", "dsync-unnamed", "rwf-dsync", "aio-sync", "aio-dsync"),
    *("mapped", "dsync-openat2"),
)
LOST = ("never-synced", "renamed-unsynced", "reused-inode", "range", "openat2")
AFTER_POWER_LOSS = dict.fromkeys(DURABLE, "old") | dict.fromkeys(LOST, "")
IO_URING_SETUP, OPENAT2 = 425, 437


def written(name, flags=os.O_CREAT, content=b"old"):
    descriptor = os.open(name, os.O_RDWR | flags, 0o666)
    os.write(descriptor, content)
    return descriptor


def synced(name):
    os.fsync(descriptor := written(name))
    return descriptor


def with_sync_calls():
    written("before-sync")
    os.sync()
    written("never-synced")
    os.write(synced("appended"), b"new")
    os.pwrite(synced("overwritten"), b"new", 0)
    os.ftruncate(synced("truncated"), 0)
    os.write(synced("read-only"), b"new")
    os.chmod("read-only", 0o400)
    written("other-descriptor")
    os.fdatasync(os.open("other-descriptor", os.O_RDONLY))
    threading.Thread(target=synced, args=("thread",)).start()
    libc.sync_file_range(written("range"), ctypes.c_int64(0), ctypes.c_int64(0), 7)
    mapped = mmap.mmap(written("mapped", content=b"..."), 3)
    mapped[:] = b"old"
    mapped.flush()
    mapped[:] = b"new"


def with_new_names():
    synced("draft")
    os.rename("draft", "renamed")
    written("draft")
    os.rename("draft", "renamed-unsynced")
    synced("../outside")
    os.rename("../outside", "moved-in")
    os.close(synced("deleted"))
    os.unlink("deleted")
    written("reused-inode")


def without_sync_calls():
    os.umask(0o007)
    assert os.fstat(written(os.path.abspath("dsync"), os.O_CREAT | os.O_DSYNC)).st_mode & 0o777 == 0o660
    written("draft", os.O_CREAT | os.O_EXCL | os.O_SYNC)
    os.rename("draft", "dsync-renamed")
    written(f"/proc/self/fd/{written('dsync-reopened')}", os.O_DSYNC)
    unnamed = written(".", os.O_TMPFILE | os.O_DSYNC)
    os.link(str(unnamed), "dsync-unnamed", src_dir_fd=os.open("/proc/self/fd", os.O_RDONLY))
    assert (libc.open(b"missing", os.O_DSYNC), ctypes.get_errno()) == (-1, errno.ENOENT)
    pwritev2(written("rwf-dsync"), [b"old"], 0, RWF_DSYNC)
    submit(written("aio-sync"), 2)
    submit(written("aio-dsync"), 1, RWF_DSYNC, b"old")
    for name, flags in ((b"dsync-openat2", os.O_DSYNC), (b"openat2", 0)):
        how = struct.pack("QQQ", os.O_CREAT | os.O_RDWR | flags, 0o600, 0)
        os.write(libc.syscall(OPENAT2, os.open(".", os.O_RDONLY), name, how, ctypes.c_size_t(len(how))), b"old")
    assert (libc.syscall(IO_URING_SETUP, 0, 0, 0, 0), ctypes.get_errno()) == (-1, errno.ENOSYS)


def main():
    with_sync_calls()
    without_sync_calls()
    with_new_names()
