/* Which TCP socket may have a port, and which gets a connection. A port is free as soon as its sockets are closed. */
#pragma once

#include "tcp.h"

/* Port 0 takes an ephemeral one. Returns 0 or -EADDRINUSE. */
long bind_port(struct tcp_socket *socket, struct endpoint wanted);

/* Whether a connection between these two exists. */
bool are_connected(struct endpoint own, struct endpoint peer);

/* Or NULL. Listeners that share a port take turns. */
struct tcp_socket *find_listener(struct endpoint target);

/* How many more connections to `target` fit into the accept queues of its listeners. It may be negative. */
int accept_room(struct endpoint target);
