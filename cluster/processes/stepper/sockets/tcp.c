#include "tcp.h"
#include "ports.h"
#include "socket_options.h"

#define SWEEP_EVERY 64   /* new sockets */
#define MAX_BACKLOG 4096 /* net.core.somaxconn, as files/proc.c shows it */

struct tcp_socket *tcp_sockets;

static void receive(struct tcp_socket *socket, enum socket_frame kind, const void *bytes, size_t length);

/* The list */

static void free_abandoned_sockets(void) {
    for (struct tcp_socket *socket = tcp_sockets, *next; socket; socket = next) {
        next = socket->next;
        if (is_abandoned(&socket->handle)) close_socket(socket);
    }
}

struct tcp_socket *add_socket(int domain) {
    static unsigned count;
    if (++count % SWEEP_EVERY == 0) free_abandoned_sockets();
    struct tcp_socket **link = &tcp_sockets;
    while (*link) link = &(*link)->next;
    *link = allocate(sizeof **link);
    **link = (struct tcp_socket){.domain = domain, .handle.far_end = -1};
    return *link;
}

static void free_socket(struct tcp_socket *socket) {
    struct tcp_socket **link = &tcp_sockets;
    while (*link != socket) link = &(*link)->next;
    *link = socket->next;
    hang_up(&socket->handle, false);
    buffer_free(&socket->input);
    buffer_free(&socket->options);
    free(socket);
}

static struct tcp_socket *first_closed(void) {
    FOR_EACH_SOCKET(socket) {
        if (socket->handle.is_closed) return socket;
    }
    return NULL;
}

/* Killed processes close their files in no fixed order, so this goes by the order of creation. */
void notice_closures(void) {
    if (!mark_closed_handles()) return;
    for (struct tcp_socket *socket; (socket = first_closed());) close_socket(socket);
}

struct tcp_socket *socket_of(struct thread *thread, int fd) {
    const struct stat *status = stat_of(thread, fd);
    if (!status || !S_ISSOCK(status->st_mode)) return NULL;
    notice_closures();
    FOR_EACH_SOCKET(socket) {
        if (socket->handle.inode != status->st_ino) continue;
        socket->handle.user = thread->process->pid;
        socket->handle.users_fd = fd;
        return socket;
    }
    return NULL;
}

/* Readiness */

static int capacity_of(const struct tcp_socket *socket) {
    int peers_bytes = socket->local_peer ? buffer_bytes(socket->local_peer, SO_RCVBUF) : 0;
    return buffer_bytes(socket, SO_SNDBUF) + peers_bytes;
}

size_t room_of(const struct tcp_socket *socket) {
    int room = capacity_of(socket) - socket->sent_bytes;
    return socket->state == CONNECTED && room > 0 ? room : 0;
}

bool is_writable(const struct tcp_socket *socket) {
    return socket->is_output_shut || room_of(socket) >= (size_t)buffer_bytes(socket, SO_SNDBUF) / 3;
}

void show_state(struct tcp_socket *socket) {
    if (socket->state == SHUT_DOWN || socket->state == ABORTED) hang_up(&socket->handle, socket->error != 0);
    if (socket->is_input_shut) show_end_of_input(&socket->handle);
    if (is_writable(socket)) show_room(&socket->handle);
    wake_all(socket);
}

long wait_for_socket(struct thread *thread, struct tcp_socket *socket, int timeout_option, int message_flags) {
    int fd = thread->arguments[0];
    struct wait_state *wait = &thread->wait;
    if (message_flags & MSG_DONTWAIT || is_nonblocking(thread, fd)) {
        if (wait->woken_by || wait->progress || !is_busy_polling(thread)) return -EAGAIN;
        wait->channel = socket;
        return park(thread, deadline_after(BUSY_WAIT_NS));
    }
    if (wait->woken_by == BY_SIGNAL) return wait->until_ns == NEVER ? INTERRUPTED : -EINTR;
    if (wait->woken_by == BY_TIMEOUT) return -EAGAIN;
    if (!wait->woken_by) wait->until_ns = deadline_after(timeout_ns(socket, timeout_option));
    if (wait->until_ns != NEVER || wait->progress) wait->stop_effect = ENDS_WAIT;
    thread->empty_polls = 0;
    wait->channel = socket;
    return park(thread, wait->until_ns);
}

int take_error(struct tcp_socket *socket, int copy) {
    int error = socket->error;
    if (error) clear_error(copy);
    socket->error = 0;
    return error;
}

/* Sending */

bool is_remote(const struct tcp_socket *socket) {
    return (socket->state == CONNECTING || socket->state == CONNECTED) && !is_local(socket->peer.ip);
}

uint64_t key_of(const struct tcp_socket *socket) {
    union flow flow = {
        .port = socket->own.port, .peer_port = socket->peer.port, .peer_host = socket->peer.ip & ~NETMASK};
    return flow.key;
}

static void tell_peer(struct tcp_socket *socket, enum socket_frame kind, const void *bytes, size_t length) {
    if (is_remote(socket)) emit_frame(kind, key_of(socket), bytes, length);
    else if (socket->local_peer) receive(socket->local_peer, kind, bytes, length);
}

static void end_connection(struct tcp_socket *socket, enum tcp_state state, int error) {
    if (socket->local_peer) socket->local_peer->local_peer = NULL;
    socket->local_peer = NULL;
    socket->state = state;
    socket->error = error;
    socket->is_input_shut = socket->is_output_shut = true;
    show_state(socket);
}

void send_data(struct tcp_socket *socket, const void *bytes, size_t length) {
    socket->sent_bytes += length;
    if (socket->local_peer || is_remote(socket)) tell_peer(socket, SOCKET_DATA, bytes, length);
    else end_connection(socket, ABORTED, EPIPE); /* a closed peer answers with a reset */
}

void consume_input(struct tcp_socket *socket, size_t length) {
    buffer_consume(&socket->input, length);
    socket->read_bytes += length;
    if (socket->read_bytes < CREDIT_BYTES) return;
    tell_peer(socket, SOCKET_CREDIT, &socket->read_bytes, sizeof socket->read_bytes);
    socket->read_bytes = 0;
}

/* Opening */

static void announce_room(uint16_t port) {
    int32_t room = accept_room((struct endpoint){options.address, port});
    emit_frame(SOCKET_ROOM, port, &room, sizeof room);
}

static void announce_port(uint16_t port) {
    int32_t is_open = find_listener((struct endpoint){options.address, port}) != NULL;
    emit_frame(SOCKET_LISTEN, port, &is_open, sizeof is_open);
    announce_room(port);
}

void start_listening(struct tcp_socket *socket, unsigned backlog) {
    socket->backlog = backlog < MAX_BACKLOG ? backlog : MAX_BACKLOG;
    socket->state = LISTENING;
    announce_port(socket->own.port);
}

/* Returns the listener's end of a new connection, or NULL if nothing listens. virtual/network.py applies the backlog.
 */
static struct tcp_socket *add_incoming(struct endpoint own, struct endpoint peer) {
    struct tcp_socket *listener = find_listener(own);
    if (!listener) return NULL;
    struct tcp_socket *socket = add_socket(listener->domain);
    socket->state = CONNECTED;
    socket->own = own;
    socket->peer = peer;
    socket->listener = listener;
    inherit_options(socket, listener);
    listener->connection_count++;
    listener->queued_count++;
    announce_room(own.port);
    show_input(&listener->handle);
    wake_all(listener);
    return socket;
}

struct tcp_socket *first_to_accept(const struct tcp_socket *listener) {
    FOR_EACH_SOCKET(socket) {
        if (socket->listener == listener) return socket;
    }
    return NULL;
}

void leave_accept_queue(struct tcp_socket *socket) {
    socket->listener->queued_count--;
    socket->listener = NULL;
    announce_room(socket->own.port);
}

void start_connecting(struct tcp_socket *socket) {
    socket->state = CONNECTING;
    if (is_remote(socket)) {
        tell_peer(socket, SOCKET_OPEN, "", 0);
        announce_options(socket);
        return;
    }
    socket->local_peer = add_incoming(socket->peer, socket->own);
    if (socket->local_peer) {
        socket->local_peer->local_peer = socket;
        receive(socket, SOCKET_CONNECTED, "", 0);
    } else {
        end_connection(socket, ABORTED, ECONNREFUSED);
    }
}

/* Closing */

static void reset_peer(struct tcp_socket *socket) {
    int32_t error = ECONNRESET;
    tell_peer(socket, SOCKET_RESET, &error, sizeof error);
}

static void reset_connection(struct tcp_socket *socket) {
    reset_peer(socket);
    end_connection(socket, ABORTED, ECONNRESET);
}

static void stop_listening(struct tcp_socket *listener) {
    for (struct tcp_socket *socket; (socket = first_to_accept(listener));) {
        reset_connection(socket);
        free_socket(socket);
    }
    end_connection(listener, ABORTED, 0);
    announce_port(listener->own.port);
}

void abort_socket(struct tcp_socket *socket) {
    if (socket->state == LISTENING) stop_listening(socket);
    else if (socket->state == CONNECTING || socket->state == CONNECTED) reset_connection(socket);
}

void shut_down(struct tcp_socket *socket, int how) {
    if (how != SHUT_WR) socket->is_input_shut = true;
    if (how != SHUT_RD && !socket->is_output_shut) {
        socket->is_output_shut = true;
        tell_peer(socket, SOCKET_FIN, "", 0);
    }
    if (socket->is_input_shut && socket->is_output_shut) {
        /* After the hang-up we won't see the `close`, at which unread data resets a peer that may wait for room. */
        if (buffer_length(&socket->input) && !socket->has_fin) reset_peer(socket);
        else tell_peer(socket, SOCKET_CLOSE, "", 0);
        end_connection(socket, SHUT_DOWN, 0);
    }
    show_state(socket);
}

void close_socket(struct tcp_socket *socket) {
    if (socket->state == LISTENING || buffer_length(&socket->input) || resets_at_close(socket)) abort_socket(socket);
    else shut_down(socket, SHUT_RDWR);
    free_socket(socket);
}

/* Receiving */

static void receive(struct tcp_socket *socket, enum socket_frame kind, const void *bytes, size_t length) {
    int32_t number = 0;
    if (length == sizeof number) memcpy(&number, bytes, length);
    switch (kind) {
    case SOCKET_CONNECTED:
        socket->state = CONNECTED;
        break;
    case SOCKET_DATA:
        buffer_append(&socket->input, bytes, length);
        show_input(&socket->handle);
        break;
    case SOCKET_CREDIT:
        socket->sent_bytes -= number;
        break;
    case SOCKET_FIN:
        socket->has_fin = true;
        shut_down(socket, SHUT_RD);
        return;
    case SOCKET_RESET:
        end_connection(socket, ABORTED, number == ECONNRESET && socket->has_fin ? EPIPE : number);
        return;
    default:
        return;
    }
    show_state(socket);
}

static void on_frame(const struct frame *frame) {
    if (frame->kind == SOCKET_OPEN) {
        union flow flow = {.key = frame->key};
        struct endpoint peer = {(options.address & NETMASK) | flow.peer_host, flow.peer_port};
        struct tcp_socket *socket = add_incoming((struct endpoint){options.address, flow.port}, peer);
        if (socket) announce_options(socket);
        else emit_frame(SOCKET_RESET, frame->key, "", 0);
        return;
    }
    FOR_EACH_SOCKET(socket) {
        if (is_remote(socket) && key_of(socket) == frame->key)
            receive(socket, frame->kind, frame->bytes, frame->length);
    }
}

const struct family tcp_family = {
    .is_for_nodes = true,
    .start = prepare_handles,
    .on_frame = on_frame,
    .exchange = notice_closures,
    .before_poll = notice_closures,
    .on_kill_all = notice_closures,
};
