/* Unix and netlink sockets are the kernel's. We choose the addresses that it would draw at random, and wait where poll
 * can't tell when a call will succeed. transfers.c has their other waits. */
#include "../family.h"

#include <linux/netlink.h>
#include <sys/un.h>

#define RETRY_NS MILLISECOND
#define NAME_DIGITS 5 /* of an automatic name, after its zero byte */
#define NAME_COUNT (1 << 4 * NAME_DIGITS)
#define FIRST_SPARE_PORT (-4097) /* of netlink, from which Linux counts down */

static int domain_of(struct thread *thread, int fd) {
    const struct stat *file = stat_of(thread, fd);
    return file && S_ISSOCK(file->st_mode) ? kernel_option(copy_of(thread, fd), SO_DOMAIN) : AF_UNSPEC;
}

/* A bound socket keeps its name, since `bind` then fails with EINVAL. */
static void bind_to_next_name(int copy) {
    static unsigned count;
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    socklen_t length = offsetof(struct sockaddr_un, sun_path) + 1 + NAME_DIGITS;
    do {
        snprintf(name.sun_path + 1, NAME_DIGITS + 1, "%0*x", NAME_DIGITS, count++ % NAME_COUNT);
    } while (bind(copy, (struct sockaddr *)&name, length) && errno == EADDRINUSE);
}

static long bind_to_free_port(int copy, struct sockaddr_nl name, pid_t pid) {
    struct sockaddr_nl own = {0};
    getsockname(copy, (struct sockaddr *)&own, &(socklen_t){sizeof own});
    if (own.nl_pid) return -EINVAL; /* binding it again would change its groups */
    name.nl_pid = pid;
    for (int spare = FIRST_SPARE_PORT; bind(copy, (struct sockaddr *)&name, sizeof name); name.nl_pid = spare--)
        if (errno != EADDRINUSE) return -errno;
    return 0;
}

static long on_bind(struct thread *thread) {
    int fd = thread->arguments[0];
    uint64_t address = thread->arguments[1];
    socklen_t length = thread->arguments[2];
    int domain = domain_of(thread, fd);
    struct sockaddr_nl wanted;
    if (domain == AF_UNIX && length == sizeof(sa_family_t)) bind_to_next_name(copy_of(thread, fd));
    if (domain != AF_NETLINK || length < sizeof wanted || !peek(thread, address, &wanted, sizeof wanted) ||
        wanted.nl_pid)
        return NEXT;
    return bind_to_free_port(copy_of(thread, fd), wanted, thread->process->pid);
}

/* For a listener's full backlog, and a receiver's full queue of datagrams. */
static long retry_until_room(struct thread *thread, int fd) {
    if (message_flags_of(thread) & MSG_DONTWAIT || is_nonblocking(thread, fd)) return KERNEL;
    if (has_lost_file(thread)) return -EBADF;
    long result = execute_without_blocking(thread, fd);
    if (result != -EAGAIN) return result;
    int64_t timeout_ns = socket_timeout_ns(copy_of(thread, fd), SO_SNDTIMEO);
    if (thread->wait.woken_by == BY_SIGNAL) return timeout_ns == NEVER ? INTERRUPTED : -EINTR;
    if (timeout_ns != NEVER) thread->wait.stop_effect = ENDS_WAIT;
    int64_t retries = thread->wait.progress++;
    return retries * RETRY_NS < timeout_ns ? park(thread, deadline_after(RETRY_NS)) : -EAGAIN;
}

static long on_connect_or_send(struct thread *thread) {
    int fd = thread->arguments[0];
    int domain = domain_of(thread, fd), copy = copy_of(thread, fd);
    if (domain == AF_NETLINK)
        bind_to_free_port(copy, (struct sockaddr_nl){.nl_family = AF_NETLINK}, thread->process->pid);
    if (domain != AF_UNIX) return NEXT;
    bool may_name_peer = thread->call == SYS_connect || kernel_option(copy, SO_TYPE) == SOCK_DGRAM;
    if (may_name_peer && kernel_option(copy, SO_PASSCRED)) bind_to_next_name(copy);
    return may_name_peer || thread->call == SYS_sendmmsg ? retry_until_room(thread, fd) : NEXT;
}

static const struct handler calls[] = {
    CALL(bind, on_bind),
    CALL(connect, on_connect_or_send),
    CALL(write, on_connect_or_send),
    CALL(writev, on_connect_or_send),
    CALL(sendto, on_connect_or_send),
    CALL(sendmsg, on_connect_or_send),
    CALL(sendmmsg, on_connect_or_send),
    END_OF_CALLS,
};

const struct family local_socket_family = {.calls = calls, .is_for_nodes = true};
