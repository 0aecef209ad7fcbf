"""Stands in for `python SCRIPT ARGUMENTS`: has the fork server run the script, and lives as long as that process.

Usage: python -IS fork_client.py SERVER SCRIPT [ARGUMENTS]. Without a server it becomes the script's process itself.
It imports nothing from here, so that it starts in milliseconds.
"""

import marshal
import os
import socket
import sys

STREAMS = (0, 1, 2)


def ran_in_a_fork(server: str, command: list[str]) -> bool:
    """Send the server this process's streams, folder and environment. True once its fork has run and ended."""
    with socket.socket(socket.AF_UNIX) as connection:
        try:
            connection.connect(server)
            socket.send_fds(connection, [b"!"], STREAMS)
            connection.sendall(marshal.dumps((command, os.getcwd(), dict(os.environ))))
            has_begun = bool(connection.recv(1))
        except OSError:
            return False
        connection.recv(1)  # the connection ends with the fork
    return has_begun


if __name__ == "__main__" and not ran_in_a_fork(sys.argv[1], sys.argv[2:]):
    os.execv(sys.executable, [sys.executable, *sys.argv[2:]])
