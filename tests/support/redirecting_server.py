"""The first server leads. The others reply with $STATUS and $LOCATION, in which {peer} is the other follower.

Each server also listens on port 8001, and exits if anybody connects there.
"""

import os
import select
import socket
import sys

NAME = os.environ.get("NAME")


def reply_to(request):
    if request.startswith(b"GET /status"):
        return 200, '{"raft": {"leads": %s, "term": 4}}' % ("true" if NAME == "n1" else "false")
    return (200, "") if NAME == "n1" else (os.environ["STATUS"], "")


def serve():
    listener, forbidden = (socket.create_server(("", port)) for port in (8000, 8001))  # in the node's own network
    location = os.environ["LOCATION"].format(peer="n3" if NAME == "n2" else "n2", **os.environ)
    while forbidden not in select.select((listener, forbidden), (), ())[0]:
        with listener.accept()[0] as connection:
            if request := connection.recv(4096):
                status, body = reply_to(request)
                head = f"HTTP/1.1 {status} X\r\nlocation: {location}\r\nContent-Length: {len(body)}"
                connection.sendall(f"{head}\r\n\r\n{body}".encode())
    sys.exit("a client has connected to port 8001")


if __name__ == "__main__":
    serve()
