"""Make the data written to a file durable."""

import fcntl
import os


def sync_data(descriptor: int) -> None:
    """Return once the file's data is durable. Raises OSError.

    Linux can leave out metadata such as times. On macOS `fsync` leaves data in the disk's cache, which a power cut
    empties; F_FULLFSYNC does not.
    """
    if hasattr(os, "fdatasync"):
        os.fdatasync(descriptor)
    elif hasattr(fcntl, "F_FULLFSYNC"):
        fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
    else:
        os.fsync(descriptor)
