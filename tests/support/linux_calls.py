"""System calls that Python's library lacks, in all builds or in those for old versions of glibc, such as conda's.

Each raises OSError if it fails. A test's own small program gets them with `LINUX_CALLS` of `support.stepper`.
"""

import ctypes
import os
import struct

RWF_HIPRI, RWF_DSYNC, RWF_NOWAIT, RWF_APPEND = 1, 2, 8, 16
MFD_CLOEXEC = 1
PIDFD_SEND_SIGNAL = 424

libc = ctypes.CDLL(None, use_errno=True)


def _checked(result):
    if result < 0:
        raise OSError(number := ctypes.get_errno(), os.strerror(number))
    return result


def memfd_create(name):
    return _checked(libc.memfd_create(name.encode(), MFD_CLOEXEC))


def pidfd_send_signal(descriptor, number):
    _checked(libc.syscall(PIDFD_SEND_SIGNAL, descriptor, number, None, 0))


def _transfer(call, descriptor, buffers, offset, flags):
    arrays = [(ctypes.c_char * len(buffer)).from_buffer(buffer) for buffer in buffers]
    vectors = b"".join(struct.pack("PN", ctypes.addressof(array), len(array)) for array in arrays)
    return _checked(call(descriptor, vectors, len(arrays), ctypes.c_int64(offset), flags))


def preadv2(descriptor, buffers, offset, flags=0):
    return _transfer(libc.preadv2, descriptor, buffers, offset, flags)


def pwritev2(descriptor, buffers, offset, flags=0):
    return _transfer(libc.pwritev2, descriptor, map(bytearray, buffers), offset, flags)


def submit(descriptor, operation, flags=0, data=b""):
    """Execute one request of Linux AIO. Raises OSError."""
    setup, send, receive = (206, 209, 208) if os.uname().machine == "x86_64" else (0, 2, 4)
    context, buffer, one = ctypes.c_ulong(), ctypes.create_string_buffer(data), ctypes.c_long(1)
    fields = (flags, operation, descriptor, ctypes.addressof(buffer) if data else 0, len(data))
    request = ctypes.create_string_buffer(struct.pack("12xIH2xIQQ24x", *fields))
    assert libc.syscall(setup, 1, ctypes.byref(context)) == 0
    assert libc.syscall(send, context, one, struct.pack("P", ctypes.addressof(request))) == 1
    event = ctypes.create_string_buffer(32)
    assert libc.syscall(receive, context, one, one, event, None) == 1
    if (result := struct.unpack("16xq8x", event)[0]) < 0:
        raise OSError(-result, os.strerror(-result))
