"""Executes a program in an image: `enter.py ROOT PROGRAM [ARGUMENT...]`. It imports no other module of ours.

A node's commands have the capability to change their root, and no other. The program loses it here. Linux lets no
process with a changed root create a user namespace, so it can't get capabilities in that way either.

In virtual time this script runs inside the node, so a change to what it imports or calls changes the digests of runs.
"""

import ctypes
import os
import signal
import struct
import sys

PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, PR_CAP_AMBIENT = 22, 38, 47
SECCOMP_MODE_FILTER, PR_CAP_AMBIENT_CLEAR_ALL = 2, 4
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06  # of classic BPF
NUMBER_OFFSET, ARCHITECTURE_OFFSET = 0, 4  # in struct seccomp_data
ALLOW, SUCCEED = 0x7FFF_0000, 0x0005_0000  # the second skips a call, with the error number 0

ARCHITECTURES = {"x86_64": 0xC000_003E, "aarch64": 0xC000_00B7}  # AUDIT_ARCH_*
USER_CALLS = {  # their numbers on each of them
    "setuid": (105, 146),
    "setgid": (106, 144),
    "setreuid": (113, 145),
    "setregid": (114, 143),
    "setgroups": (116, 159),
    "setresuid": (117, 147),
    "setresgid": (119, 149),
    "chown": (92, None),
    "fchown": (93, 55),
    "lchown": (94, None),
    "fchownat": (260, 54),
}

_libc = ctypes.CDLL(None, use_errno=True)


def prctl(*arguments: int) -> None:
    """Call prctl(2). Raises OSError."""
    padded = (*arguments, 0, 0, 0, 0)[:5]
    if _libc.prctl(*map(ctypes.c_ulong, padded)):
        raise OSError(ctypes.get_errno(), f"prctl: {os.strerror(ctypes.get_errno())}")


def ignore_changes_of_user() -> None:
    """Let the calls that change a user or an owner succeed without effect.

    A node has one user, who owns all files. But entrypoints often run `chown`, and then `gosu` or `su-exec`.
    """
    machine = os.uname().machine
    column = list(ARCHITECTURES).index(machine)
    code = [
        (LOAD, 0, 0, ARCHITECTURE_OFFSET),
        (JUMP_IF_EQUAL, 1, 0, ARCHITECTURES[machine]),
        (RETURN, 0, 0, ALLOW),
        (LOAD, 0, 0, NUMBER_OFFSET),
    ]
    for numbers in USER_CALLS.values():
        if (number := numbers[column]) is not None:
            code += [(JUMP_IF_EQUAL, 0, 1, number), (RETURN, 0, 0, SUCCEED)]
    code.append((RETURN, 0, 0, ALLOW))
    instructions = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in code))
    program = ctypes.create_string_buffer(struct.pack("HP", len(code), ctypes.addressof(instructions)))
    prctl(PR_SET_NO_NEW_PRIVS, 1)
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.addressof(program))


def main() -> None:
    root, *command = sys.argv[1:]
    ignore_changes_of_user()
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, and the program would inherit that
        signal.signal(number, signal.SIG_DFL)
    os.chroot(root)
    os.chdir("/")
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL)
    os.execve(command[0], command, {})


if __name__ == "__main__":
    main()
