/* The frames about sockets. virtual/socket_frames.py describes them. */
#pragma once

#include "../family.h"

enum socket_frame {
    SOCKET_OPEN = 32,
    SOCKET_DATA,
    SOCKET_FIN,
    SOCKET_RESET,
    SOCKET_CREDIT,
    SOCKET_DATAGRAM,
    SOCKET_CONNECTED,
    SOCKET_CLOSE,
    SOCKET_OPTIONS,
    SOCKET_LISTEN,
    SOCKET_ROOM,
};

#define CREDIT_BYTES (16 << 10) /* smaller amounts are saved up */

/* A frame's key. */
union flow {
    uint64_t key;
    struct {
        uint16_t port, peer_port;
        uint32_t peer_host; /* the host part of its address */
    };
};
