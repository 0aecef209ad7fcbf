"""Tells whether a connection was closed by a process that is ending. Its parent learns of the exit only later."""

from pathlib import Path

from splitbrain.cluster.processes.resets import ETHERNET, IP, IPPROTO_TCP

PROTOCOL_AT, TCP_FLAGS_AT = len(ETHERNET) + 9, len(ETHERNET) + IP.size + 13  # in a frame without IP options
FIN = 0x01
PF_EXITING = 0x04  # the kernel sets this flag of a process before it closes its descriptors


def is_fin(frame: bytes) -> bool:
    """Whether a frame closes a TCP connection."""
    return len(frame) > TCP_FLAGS_AT and frame[PROTOCOL_AT] == IPPROTO_TCP and bool(frame[TCP_FLAGS_AT] & FIN)


def is_exiting(container: int, process: int) -> bool:
    """Whether a process has begun to exit, or is gone. `container` is `LinuxContainer.pid`; `process` an id inside."""
    table = Path(f"/proc/{container}/root/proc")
    try:
        stat = (table / str(process) / "stat").read_bytes()
    except FileNotFoundError, ProcessLookupError:
        return not (table / "self").exists()  # else the machine has refused the container a /proc of its own
    except PermissionError:
        return False
    flags = stat.rpartition(b")")[2].split()[6]  # see proc_pid_stat(5)
    return bool(int(flags) & PF_EXITING)
