#include "ports.h"
#include "socket_options.h"

/* Whether a socket that is bound to `own_ip` gets what is sent to `ip`. */
static bool covers(const struct tcp_socket *socket, uint32_t own_ip, uint32_t ip) {
    if (own_ip != INADDR_ANY) return own_ip == ip;
    if (ip == IPV6_LOOPBACK) return socket->domain == AF_INET6;
    return !int_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, false);
}

static bool overlaps(const struct tcp_socket *socket, uint32_t ip, const struct tcp_socket *other) {
    const uint32_t candidates[] = {ip, other->own.ip, IPV6_LOOPBACK};
    for (size_t i = 0; i < COUNT_OF(candidates); i++)
        if (covers(socket, ip, candidates[i]) && covers(other, other->own.ip, candidates[i])) return true;
    return false;
}

static bool both_have(const struct tcp_socket *one, const struct tcp_socket *other, int option) {
    return int_option(one, SOL_SOCKET, option, false) && int_option(other, SOL_SOCKET, option, false);
}

static bool holds(const struct tcp_socket *socket, uint16_t port) {
    return socket->own.port == port && socket->state != SHUT_DOWN && socket->state != ABORTED;
}

static bool is_in_use(const struct tcp_socket *socket, struct endpoint wanted) {
    FOR_EACH_SOCKET(other) {
        if (other == socket || !holds(other, wanted.port) || !overlaps(socket, wanted.ip, other)) continue;
        if (both_have(socket, other, SO_REUSEPORT)) continue;
        if (other->state == LISTENING || !both_have(socket, other, SO_REUSEADDR)) return true;
    }
    return false;
}

static bool is_free(uint16_t port) {
    FOR_EACH_SOCKET(socket) {
        if (holds(socket, port)) return false;
    }
    return true;
}

long bind_port(struct tcp_socket *socket, struct endpoint wanted) {
    for (int tries = 0; !wanted.port && tries < EPHEMERAL_PORTS; tries++) {
        uint16_t port = next_port();
        if (is_free(port)) wanted.port = port;
    }
    if (!wanted.port || is_in_use(socket, wanted)) return -EADDRINUSE;
    socket->own = wanted;
    return 0;
}

bool are_connected(struct endpoint own, struct endpoint peer) {
    FOR_EACH_SOCKET(socket) {
        bool has_peer = socket->peer.ip == peer.ip && socket->peer.port == peer.port;
        if (has_peer && holds(socket, own.port) && socket->own.ip == own.ip) return true;
    }
    return false;
}

static bool is_preferred(const struct tcp_socket *listener, const struct tcp_socket *other) {
    if (listener->own.ip != other->own.ip) return listener->own.ip != INADDR_ANY;
    return listener->connection_count < other->connection_count;
}

static bool listens_at(const struct tcp_socket *socket, struct endpoint target) {
    return socket->state == LISTENING && socket->own.port == target.port && covers(socket, socket->own.ip, target.ip);
}

struct tcp_socket *find_listener(struct endpoint target) {
    struct tcp_socket *best = NULL;
    FOR_EACH_SOCKET(socket) {
        if (listens_at(socket, target) && (!best || is_preferred(socket, best))) best = socket;
    }
    return best;
}

int accept_room(struct endpoint target) {
    int room = 0;
    FOR_EACH_SOCKET(socket) {
        if (listens_at(socket, target)) room += socket->backlog + 1 - socket->queued_count; /* as on Linux */
    }
    return room;
}
