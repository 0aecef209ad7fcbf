/* A node's TCP sockets. The kernel's own have timers on the real clock, so we emulate them.
 *
 * A connected socket exchanges frames with its peer: directly within the node, and otherwise through the caller, whose
 * virtual/network.py has the packets and timers. Data is sent at once, and takes up room until CREDIT comes for it.
 */
#pragma once

#include "addresses.h"
#include "frames.h"
#include "handle.h"

enum tcp_state {
    UNCONNECTED,
    LISTENING,
    CONNECTING,
    CONNECTED,
    SHUT_DOWN, /* in both directions */
    ABORTED,   /* refused, reset or timed out */
};

struct tcp_socket {
    struct tcp_socket *next; /* in the order of creation */
    struct handle handle;
    int domain;
    enum tcp_state state;
    struct endpoint bound;         /* as given to `bind` */
    struct endpoint own, peer;     /* the peer is all zeros while it may connect */
    struct tcp_socket *local_peer; /* while both are connected */
    struct tcp_socket *listener;   /* until it is accepted */
    unsigned connection_count;     /* of a listener, ever */
    int backlog, queued_count;     /* of a listener */
    struct buffer options;         /* see socket_options.c */

    struct buffer input;
    int32_t read_bytes; /* for which we have sent no CREDIT yet */
    int32_t sent_bytes; /* for which none has come */
    int error;          /* until a call has reported it */
    bool owes_result;   /* of connecting, to the next `connect` */
    bool has_fin, is_input_shut, is_output_shut;
};

extern struct tcp_socket *tcp_sockets;

#define FOR_EACH_SOCKET(name)                                                                                          \
    for (struct tcp_socket *name = tcp_sockets; name; name = name->next) // NOLINT(*-parentheses)

struct tcp_socket *add_socket(int domain);
void close_socket(struct tcp_socket *socket);
void notice_closures(void); /* removes the sockets that programs have closed */

/* NULL if the descriptor is no TCP socket. Otherwise, all sockets that were closed before this call are gone. */
struct tcp_socket *socket_of(struct thread *thread, int fd);

void start_listening(struct tcp_socket *socket, unsigned backlog);
void start_connecting(struct tcp_socket *socket);
struct tcp_socket *first_to_accept(const struct tcp_socket *listener);
void leave_accept_queue(struct tcp_socket *socket);
void shut_down(struct tcp_socket *socket, int how);
void abort_socket(struct tcp_socket *socket);

size_t room_of(const struct tcp_socket *socket);
bool is_writable(const struct tcp_socket *socket);
void send_data(struct tcp_socket *socket, const void *bytes, size_t length);
void consume_input(struct tcp_socket *socket, size_t length);
int take_error(struct tcp_socket *socket, int copy);

/* Shows its state on its handle, apart from input, and wakes the threads that wait for it. */
void show_state(struct tcp_socket *socket);

/* What a handler returns to wait for a change: PARKED or an error. `timeout_option` is SO_RCVTIMEO or SO_SNDTIMEO. */
long wait_for_socket(struct thread *thread, struct tcp_socket *socket, int timeout_option, int message_flags);

bool is_remote(const struct tcp_socket *socket); /* whether it has or is making a connection to another node */
uint64_t key_of(const struct tcp_socket *socket);
