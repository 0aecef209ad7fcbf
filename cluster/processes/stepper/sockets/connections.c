/* The calls that create, connect and shut down TCP sockets. */
#include "ports.h"
#include "socket_options.h"

#include <linux/netlink.h>

#define DESCRIPTOR_FLAGS (SOCK_NONBLOCK | SOCK_CLOEXEC)

static bool kernel_has(int domain) {
    int fd = socket(domain, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) close(fd);
    return fd >= 0 || errno == EMFILE;
}

static long open_socket(struct thread *thread, int domain, int flags) {
    struct tcp_socket *socket = add_socket(domain);
    long fd = open_handle(&socket->handle, thread, flags);
    if (fd < 0) close_socket(socket);
    return fd;
}

static long on_socket(struct thread *thread) {
    int domain = thread->arguments[0], protocol = thread->arguments[2];
    int type = thread->arguments[1] & ~DESCRIPTOR_FLAGS, flags = thread->arguments[1] & DESCRIPTOR_FLAGS;
    if (domain == AF_NETLINK && protocol == NETLINK_SOCK_DIAG) return -EPROTONOSUPPORT; /* so `ss` reads /proc */
    if (domain == AF_UNIX || domain == AF_NETLINK) return KERNEL;
    if (domain != AF_INET && (domain != AF_INET6 || !kernel_has(domain))) return -EAFNOSUPPORT;
    if (type == SOCK_DGRAM && (!protocol || protocol == IPPROTO_UDP)) return KERNEL;
    if (type == SOCK_STREAM && (!protocol || protocol == IPPROTO_TCP)) return open_socket(thread, domain, flags);
    return type == SOCK_RAW ? -EPERM : -EPROTONOSUPPORT;
}

/* Lets a socket start anew that has failed to connect or stopped listening. A hang-up is final, so its descriptor
 * gets a new handle. */
static long renew(struct thread *thread, int fd, struct tcp_socket *socket) {
    if (socket->state == UNCONNECTED || socket->state == LISTENING || socket->peer.ip) return 0;
    int descriptor_flags = MAKE_CALL(thread, fcntl, fd, F_GETFD) & FD_CLOEXEC ? O_CLOEXEC : 0;
    long new_fd = open_handle(&socket->handle, thread, is_nonblocking(thread, fd) ? SOCK_NONBLOCK : 0);
    if (new_fd < 0) return new_fd;
    MAKE_CALL(thread, dup3, new_fd, fd, descriptor_flags);
    MAKE_CALL(thread, close, new_fd);
    close_copies(thread);
    buffer_free(&socket->input);
    *socket = (struct tcp_socket){
        .next = socket->next,
        .handle = socket->handle,
        .domain = socket->domain,
        .options = socket->options,
        .bound = socket->bound,
        .own = socket->bound,
    };
    return 0;
}

static long on_bind(struct thread *thread) {
    int fd = thread->arguments[0];
    uint64_t address = thread->arguments[1];
    socklen_t length = thread->arguments[2];
    struct tcp_socket *socket = socket_of(thread, fd);
    if (!socket) return NEXT;
    struct endpoint wanted;
    long result = peek_endpoint(thread, address, length, socket->domain, &wanted);
    if (!result) result = renew(thread, fd, socket);
    if (result) return result;
    if (!is_local(wanted.ip) && !int_option(socket, IPPROTO_IP, IP_FREEBIND, false)) return -EADDRNOTAVAIL;
    result = socket->own.port ? -EINVAL : bind_port(socket, wanted);
    if (!result) socket->bound = wanted;
    return result;
}

static long on_listen(struct thread *thread) {
    int fd = thread->arguments[0], backlog = thread->arguments[1];
    struct tcp_socket *socket = socket_of(thread, fd);
    if (!socket) return NEXT;
    if (socket->peer.ip) return -EINVAL;
    long result = renew(thread, fd, socket);
    if (!result) result = bind_port(socket, socket->own);
    if (result) return result;
    show_full(&socket->handle, copy_of(thread, fd));
    start_listening(socket, backlog);
    return 0;
}

static long on_accept(struct thread *thread) {
    int fd = thread->arguments[0], flags = thread->call == SYS_accept4 ? thread->arguments[3] : 0;
    uint64_t address = thread->arguments[1], length_address = thread->arguments[2];
    struct tcp_socket *listener = socket_of(thread, fd);
    if (!listener) return NEXT;
    if (listener->state != LISTENING || flags & ~DESCRIPTOR_FLAGS) return -EINVAL;
    struct tcp_socket *socket = first_to_accept(listener);
    if (!socket) return wait_for_socket(thread, listener, SO_RCVTIMEO, 0);
    long result = address ? poke_endpoint(thread, address, length_address, socket->domain, socket->peer) : 0;
    if (!result) result = open_handle(&socket->handle, thread, flags);
    if (result < 0) return result;
    leave_accept_queue(socket);
    clear_input(&listener->handle, copy_of(thread, fd), first_to_accept(listener) != NULL);
    if (buffer_length(&socket->input)) show_input(&socket->handle);
    show_state(socket);
    return result;
}

static uint32_t source_for(uint32_t ip) {
    if (ip == IPV6_LOOPBACK) return ip;
    return is_in_network(ip) ? options.address : INADDR_LOOPBACK;
}

static long choose_endpoints(struct tcp_socket *socket, struct endpoint peer) {
    if (peer.ip == INADDR_ANY) peer.ip = socket->domain == AF_INET ? INADDR_LOOPBACK : IPV6_LOOPBACK;
    if (!is_local(peer.ip) && !is_in_network(peer.ip)) return -ENETUNREACH;
    struct endpoint own = socket->own;
    if (own.ip == INADDR_ANY) own.ip = source_for(peer.ip);
    if (!is_local(peer.ip) && own.ip != options.address) return -EINVAL;
    if (own.port ? are_connected(own, peer) : bind_port(socket, own) != 0) return -EADDRNOTAVAIL;
    socket->own.ip = own.ip;
    socket->peer = peer;
    return 0;
}

/* `unfinished` is the result if the call can't wait for the handshake. */
static long finish_connecting(struct thread *thread, int fd, struct tcp_socket *socket, long unfinished) {
    if (socket->state == CONNECTING) {
        long result = wait_for_socket(thread, socket, SO_SNDTIMEO, 0);
        return result == -EAGAIN ? unfinished : result;
    }
    socket->owes_result = false;
    if (socket->state != ABORTED) return 0;
    socket->peer = (struct endpoint){0};
    return socket->error ? -take_error(socket, copy_of(thread, fd)) : -ECONNABORTED;
}

static long on_connect(struct thread *thread) {
    int fd = thread->arguments[0];
    uint64_t address = thread->arguments[1];
    socklen_t length = thread->arguments[2];
    struct tcp_socket *socket = socket_of(thread, fd);
    if (!socket) return NEXT;
    if (thread->wait.woken_by != NOT_WOKEN) return finish_connecting(thread, fd, socket, -EINPROGRESS);
    sa_family_t domain;
    if (!peek(thread, address, &domain, sizeof domain)) return -EFAULT;
    if (domain == AF_UNSPEC) {
        abort_socket(socket);
        socket->peer = (struct endpoint){0};
        socket->owes_result = false;
        return 0;
    }
    if (socket->owes_result) return finish_connecting(thread, fd, socket, -EALREADY);
    if (socket->peer.ip || socket->state == LISTENING) return -EISCONN;
    struct endpoint peer;
    long result = peek_endpoint(thread, address, length, socket->domain, &peer);
    if (!result) result = renew(thread, fd, socket);
    if (!result) result = choose_endpoints(socket, peer);
    if (result) return result;
    socket->owes_result = true;
    show_full(&socket->handle, copy_of(thread, fd));
    start_connecting(socket);
    return is_nonblocking(thread, fd) ? -EINPROGRESS : finish_connecting(thread, fd, socket, -EINPROGRESS);
}

static long on_shutdown(struct thread *thread) {
    int fd = thread->arguments[0], how = thread->arguments[1];
    struct tcp_socket *socket = socket_of(thread, fd);
    if (!socket) return NEXT;
    if (how != SHUT_RD && how != SHUT_WR && how != SHUT_RDWR) return -EINVAL;
    if (socket->state == UNCONNECTED || socket->state == ABORTED) return -ENOTCONN;
    if (socket->state == CONNECTED) shut_down(socket, how);
    else if (socket->state == CONNECTING || how != SHUT_WR) abort_socket(socket);
    return 0;
}

static long on_get_name(struct thread *thread) {
    int fd = thread->arguments[0];
    uint64_t address = thread->arguments[1], length_address = thread->arguments[2];
    bool wants_peer = thread->call == SYS_getpeername;
    struct tcp_socket *socket = socket_of(thread, fd);
    if (!socket) return NEXT;
    if (wants_peer && socket->state != CONNECTED && socket->state != SHUT_DOWN) return -ENOTCONN;
    return poke_endpoint(thread, address, length_address, socket->domain, wants_peer ? socket->peer : socket->own);
}

static const struct handler calls[] = {
    CALL(socket, on_socket),        CALL(bind, on_bind),
    CALL(listen, on_listen),        CALL(accept, on_accept),
    CALL(accept4, on_accept),       CALL(connect, on_connect),
    CALL(shutdown, on_shutdown),    CALL(getsockname, on_get_name),
    CALL(getpeername, on_get_name), END_OF_CALLS,
};

const struct family connections_family = {.calls = calls, .is_for_nodes = true};
