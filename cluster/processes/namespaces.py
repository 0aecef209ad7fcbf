"""The Linux namespaces of a container, created without root: users, network, processes, mounts, IPC and host name."""

import ctypes
import os
import select
import signal
import socket
import struct
from contextlib import suppress
from pathlib import Path

CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC = 0x0002_0000, 0x0400_0000, 0x0800_0000
CLONE_NEWUSER, CLONE_NEWPID, CLONE_NEWNET = 0x1000_0000, 0x2000_0000, 0x4000_0000
NAMESPACES = CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET
MS_RDONLY, MS_REMOUNT, MS_BIND, MS_REC, MS_PRIVATE = 1, 1 << 5, 1 << 12, 1 << 14, 1 << 18
LOCKED_FLAGS = 2 | 4 | 8  # nosuid, nodev and noexec, for both statvfs and mount; a user namespace can't clear them
MNT_DETACH = 2
PR_SET_PDEATHSIG, PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE = 1, 47, 2
CAPABILITY_VERSION, CAP_SYS_CHROOT = 0x2008_0522, 18
NOBODY = 65534

_libc = ctypes.CDLL(None, use_errno=True)


def become_init(control: int, *, as_nobody: bool = False) -> None:
    """Continue as process 1 of new namespaces. Call it before any thread is started. Raises OSError.

    The calling process stays outside, and kills process 1 once the other end of the socket `control` is closed. The
    kernel then kills all other processes of the container, daemons and stopped ones too. Inside, the user keeps their
    id unless that is root's or `as_nobody` is set.
    """
    user, group = os.geteuid(), os.getegid()
    _check(_libc.unshare(NAMESPACES), "unshare")
    # Nobody is root inside: PostgreSQL refuses to run as root, and programs then can't change their network.
    inner_user, inner_group = (NOBODY, NOBODY) if as_nobody else (user or NOBODY, group or NOBODY)
    Path("/proc/self/setgroups").write_text("deny")
    Path("/proc/self/uid_map").write_text(f"{inner_user} {user} 1")
    Path("/proc/self/gid_map").write_text(f"{inner_group} {group} 1")
    ended, alive = os.pipe()  # only process 1 keeps `alive` open; some builds of Python lack `os.pidfd_open`
    init = os.fork()
    os.close(alive if init else ended)
    if not init:
        _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
        return
    poller = select.poll()
    poller.register(control, select.POLLHUP)
    poller.register(ended, select.POLLHUP)
    poller.poll()
    os.kill(init, signal.SIGKILL)
    os.waitpid(init, 0)  # returns once the namespace is empty
    os._exit(0)


def set_up_host(name: str, hosts_file: Path) -> None:
    """Give the container its host name, its /etc/hosts, and a /proc of its own. Raises OSError."""
    socket.sethostname(name)
    mount("none", "/", flags=MS_REC | MS_PRIVATE)
    mount(hosts_file, "/etc/hosts", flags=MS_BIND)
    with suppress(OSError):  # refused where an outer container masks a part of it
        mount("proc", "/proc", "proc")


def skip_process_ids() -> None:
    """Let new processes get other ids than the last incarnation's, which its files may name."""
    with suppress(OSError):  # some kernels lack the file
        Path("/proc/sys/kernel/ns_last_pid").write_text(str(1000 + int.from_bytes(os.urandom(2)) % 25_000))


def mount(source: str | Path, target: str | Path, kind: str = "", flags: int = 0) -> None:
    """Call mount(2). Raises OSError."""
    _check(_libc.mount(os.fsencode(source), os.fsencode(target), kind.encode(), flags, None), f"mount {target}")


def bind(source: str, target: str) -> None:
    """Show a file, or a folder with the mounts in it, at another path, which is created if need be. Raises OSError."""
    if os.path.isdir(source):
        os.makedirs(target, exist_ok=True)
    elif not os.path.exists(target):
        os.makedirs(os.path.dirname(target), exist_ok=True)
        Path(target).touch()
    mount(source, target, flags=MS_BIND | MS_REC)


def make_read_only(target: str) -> None:
    """Make one mount read-only, but not those in it. Raises OSError."""
    mount("none", target, flags=MS_REMOUNT | MS_BIND | MS_RDONLY | os.statvfs(target).f_flag & LOCKED_FLAGS)


def unmount(target: str) -> None:
    """Remove a mount and those in it, even if they are in use. Raises OSError."""
    _check(_libc.umount2(os.fsencode(target), MNT_DETACH), f"umount {target}")


def join_mounts(process: int) -> None:
    """See and change the mounts of a container. Call it before any thread is started. Raises OSError."""
    with open(f"/proc/{process}/ns/user", "rb") as users, open(f"/proc/{process}/ns/mnt", "rb") as mounts:
        _check(_libc.setns(users.fileno(), CLONE_NEWUSER), "setns")
        _check(_libc.setns(mounts.fileno(), CLONE_NEWNS), "setns")


def allow_chroot() -> None:
    """Let all programs and threads that this thread starts from now on change their root. Raises OSError."""
    header = ctypes.create_string_buffer(struct.pack("Ii", CAPABILITY_VERSION, 0))
    sets = (ctypes.c_uint32 * 6)()  # the lower words of the effective, permitted and inheritable sets, then the upper
    _check(_libc.capget(header, sets), "capget")
    sets[2] |= 1 << CAP_SYS_CHROOT
    _check(_libc.capset(header, sets), "capset")
    arguments = PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_SYS_CHROOT, 0, 0
    _check(_libc.prctl(*map(ctypes.c_ulong, arguments)), "prctl")


def signal_all(number: int) -> None:
    """Signal all other processes of the container at once. Raises ProcessLookupError if there are none."""
    if os.getpid() != 1:
        raise RuntimeError("outside a container this would signal all of the user's processes")
    os.kill(-1, number)


def _check(result: int, call: str) -> None:
    if result:
        raise OSError(ctypes.get_errno(), f"{call}: {os.strerror(ctypes.get_errno())}")
