"""Runs a command in which some system calls fail, as in a container: `python seccomp.py NUMBER,NUMBER COMMAND...`.

`docker` in place of the numbers imitates Docker's default profile. The numbers are those of x86-64.
"""

import ctypes
import errno
import os
import signal
import struct
import sys

PTRACE, PERSONALITY, PRCTL, PROCESS_VM_READV, CLONE3, PIDFD_GETFD = 101, 135, 157, 310, 435, 438
DOCKER = {
    "personality": PERSONALITY,  # Docker allows a few values, but not ADDR_NO_RANDOMIZE
    "pivot_root": 155,
    "mount": 165,
    "umount2": 166,
    "sethostname": 170,
    "unshare": 272,
    "perf_event_open": 298,
    "setns": 308,
    "kcmp": 312,
    "bpf": 321,
    "userfaultfd": 323,
    "io_uring_setup": 425,
    "clone3": CLONE3,
    "pidfd_getfd": PIDFD_GETFD,
}
"""Calls that seccomp/default.json of moby/profiles refuses without added capabilities."""
LOAD, JUMP_IF_EQUAL, RETURN, ALLOW, FAIL = 0x20, 0x15, 0x06, 0x7FFF_0000, 0x5_0000
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, MODE_FILTER = 22, 38, 2


def refusing(*calls):
    """The words to put before a command."""
    return [sys.executable, "-IS", __file__, ",".join(map(str, calls))]


def main():
    rules = [(LOAD, 0, 0, 0)]
    for call in DOCKER.values() if sys.argv[1] == "docker" else map(int, sys.argv[1].split(",")):
        rules += [(JUMP_IF_EQUAL, 0, 1, call), (RETURN, 0, 0, FAIL | (errno.ENOSYS if call == CLONE3 else errno.EPERM))]
    rules.append((RETURN, 0, 0, ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    prctl = ctypes.CDLL(None).prctl
    assert prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
    assert prctl(PR_SET_SECCOMP, MODE_FILTER, struct.pack("HP", len(rules), ctypes.addressof(code)), 0, 0) == 0
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvp(sys.argv[2], sys.argv[2:])


if __name__ == "__main__":
    main()
