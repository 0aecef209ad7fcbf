"""Replaces `python SCRIPT ARGUMENTS`: has the fork server run the script, and lives as long as that fork.

Usage: python -IS fork_client.py SERVER SCRIPT [ARGUMENTS]. If no server answers, it executes the script itself.
It imports nothing from splitbrain, so that it starts in milliseconds.
"""

import marshal
import os
import socket
import sys

STREAMS = (0, 1, 2)


def ran_in_a_fork(server: str, command: list[str]) -> bool:
    """Send the server this process's streams, directory and environment, and wait for the fork. False if none ran."""
    with socket.socket(socket.AF_UNIX) as connection:
        try:
            connection.connect(server)
            socket.send_fds(connection, [b"!"], STREAMS)
            connection.sendall(marshal.dumps((command, os.getcwd(), dict(os.environ))))
            has_begun = bool(connection.recv(1))
        except OSError:
            return False
        connection.recv(1)  # blocks until the fork exits and the connection closes
    return has_begun


if __name__ == "__main__" and not ran_in_a_fork(sys.argv[1], sys.argv[2:]):
    os.execv(sys.executable, [sys.executable, *sys.argv[2:]])
