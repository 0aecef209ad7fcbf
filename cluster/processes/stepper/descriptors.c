/* The copies come from pidfd_getfd. Where that is refused, as in Docker's default profile, the thread is made to send
 * them through a socket that it has inherited. That takes two more stops for each, and the run is the same. */
#include "family.h"

#include "clock_page.h"

struct copy {
    int theirs, ours;
    bool is_watched;
    short events;
    struct stat *stat; /* NULL until it is needed */
};

static int receiver = -1;    /* the other end of SENDER_FD, if pidfd_getfd is refused */
static struct buffer polled; /* of `struct pollfd` */

void prepare_copies(void) {
    if (syscall(SYS_pidfd_getfd, -1, 0, 0) < 0 && errno == EBADF) return;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends) || dup2(ends[1], SENDER_FD) < 0)
        finish_refused("socketpair", strerror(errno));
    receiver = ends[0];
}

bool needs_sender(void) { return receiver >= 0; }

static int take_copy(struct process *process, int fd) {
    if (process->pidfd < 0) process->pidfd = syscall(SYS_pidfd_open, process->pid, 0);
    int copy = process->pidfd < 0 ? -1 : syscall(SYS_pidfd_getfd, process->pidfd, fd, 0);
    if (copy >= 0 || errno == EBADF || errno == ESRCH) return copy;
    if (errno == EMFILE) finish_at_limit("-n");
    finish_refused(process->pidfd < 0 ? "pidfd_open" : "pidfd_getfd", strerror(errno));
}

int copy_from_process(pid_t pid, int fd) {
    struct process *process = find_process(pid);
    return process && !needs_sender() ? take_copy(process, fd) : -1;
}

static int receive_copy(struct thread *thread, int fd) {
    struct msghdr *message = (struct msghdr *)(SHARED + 1); /* the page has the same address in both processes */
    struct cmsghdr *rights = (struct cmsghdr *)(message + 1);
    // NOLINTNEXTLINE(*.FixedAddressDereference)
    *message = (struct msghdr){.msg_control = rights, .msg_controllen = CMSG_SPACE(sizeof fd)};
    *rights = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof fd), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(rights), &fd, sizeof fd);
    MAKE_CALL(thread, sendmsg, SENDER_FD, (uint64_t)message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (recvmsg(receiver, message, MSG_DONTWAIT) < 0) {
        if (MAKE_CALL(thread, fcntl, fd, F_GETFD) < 0) return -1;
        finish_refused("pidfd_getfd", "a program that closes inherited files needs it");
    }
    if (message->msg_flags & MSG_CTRUNC) finish_at_limit("-n");
    int copy;
    memcpy(&copy, CMSG_DATA(rights), sizeof copy);
    return copy;
}

static struct copy *find_copy(struct thread *thread, int fd) {
    for (int i = 0; i < thread->copy_count; i++)
        if (thread->copies[i].theirs == fd) return &thread->copies[i];
    int ours = needs_sender() ? receive_copy(thread, fd) : take_copy(thread->process, fd);
    if (ours < 0) return NULL;
    thread->copies = reallocate(thread->copies, (thread->copy_count + 1) * sizeof *thread->copies);
    thread->copies[thread->copy_count] = (struct copy){.theirs = fd, .ours = ours};
    return &thread->copies[thread->copy_count++];
}

void close_copies(struct thread *thread) {
    for (int i = 0; i < thread->copy_count; i++) {
        close(thread->copies[i].ours);
        free(thread->copies[i].stat);
    }
    thread->copy_count = 0;
}

int copy_of(struct thread *thread, int fd) {
    struct copy *copy = find_copy(thread, fd);
    return copy ? copy->ours : -1;
}

const struct stat *stat_of(struct thread *thread, int fd) {
    struct copy *copy = find_copy(thread, fd);
    if (!copy) return NULL;
    if (!copy->stat) {
        copy->stat = allocate(sizeof *copy->stat);
        fstat(copy->ours, copy->stat);
    }
    return copy->stat;
}

bool is_same_file(struct thread *thread, int fd, const struct stat *file) {
    const struct stat *theirs = stat_of(thread, fd);
    return theirs && theirs->st_dev == file->st_dev && theirs->st_ino == file->st_ino;
}

bool is_nonblocking(struct thread *thread, int fd) { return fcntl(copy_of(thread, fd), F_GETFL) & O_NONBLOCK; }

int kernel_option(int copy, int name) {
    int value = 0;
    getsockopt(copy, SOL_SOCKET, name, &value, &(socklen_t){sizeof value});
    return value;
}

long execute_without_blocking(struct thread *thread, int fd) {
    int copy = copy_of(thread, fd);
    int file_flags = fcntl(copy, F_GETFL);
    fcntl(copy, F_SETFL, file_flags | O_NONBLOCK);
    long result = execute_call(thread);
    fcntl(copy, F_SETFL, file_flags);
    return result;
}

int stat_descriptor(pid_t tid, int fd, struct stat *file) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/fd/%d", tid, fd);
    return stat(path, file) ? -errno : 0;
}

bool has_lost_file(struct thread *thread) {
    if (!thread->wait.woken_by || !thread->process->has_had_threads) return false;
    for (int i = 0; i < thread->copy_count; i++) {
        int fd = thread->copies[i].theirs;
        struct stat file;
        int error = stat_descriptor(thread->tid, fd, &file);
        if (error ? error == -ENOENT : !is_same_file(thread, fd, &file)) return true;
    }
    return false;
}

/* Like a read, tee gives 0 only in this case. But it consumes nothing. */
bool is_ended_pipe(struct thread *thread, int fd) {
    static int ends[2];
    char byte;
    if (!S_ISFIFO(stat_of(thread, fd)->st_mode)) return false;
    if (!ends[0]) must(pipe2(ends, O_CLOEXEC), "making a pipe");
    ssize_t copied = tee(copy_of(thread, fd), ends[1], 1, SPLICE_F_NONBLOCK);
    if (copied > 0) must(read(ends[0], &byte, 1), "reading a pipe");
    return copied == 0;
}

/* A tick interrupts a poll only if no file is ready. */
bool is_ready(struct thread *thread, int fd, short events) {
    struct pollfd file = {.fd = copy_of(thread, fd), .events = events};
    return file.fd < 0 || poll(&file, 1, 0) > 0;
}

bool watch(struct thread *thread, int fd, short events) {
    struct copy *copy = find_copy(thread, fd);
    if (!copy) return false;
    copy->is_watched = true;
    copy->events |= events;
    return true;
}

bool is_watching(struct thread *thread, const struct stat *file) {
    for (int i = 0; i < thread->copy_count; i++)
        if (thread->copies[i].is_watched && is_same_file(thread, thread->copies[i].theirs, file)) return true;
    return false;
}

void unwatch_all(struct thread *thread) {
    for (int i = 0; i < thread->copy_count; i++) {
        thread->copies[i].is_watched = false;
        thread->copies[i].events = 0;
    }
}

/* Adds an entry for each copy. Poll skips those with a negative descriptor. */
static void add_to_poll(struct thread *thread) {
    for (int i = 0; i < thread->copy_count; i++) {
        struct copy *copy = &thread->copies[i];
        bool counts = copy->is_watched && !thread->process->is_stopped;
        struct pollfd file = {.fd = counts ? copy->ours : -1, .events = copy->events};
        buffer_append(&polled, &file, sizeof file);
    }
}

/* Polls and removes the entries. Returns the index of the first that is ready, or -1. */
static int first_ready_entry(void) {
    struct pollfd *files = (struct pollfd *)polled.bytes;
    size_t count = polled.end / sizeof *files;
    polled.end = 0;
    if (!count || poll(files, count, 0) <= 0) return -1;
    int index = 0;
    while (!files[index].revents) index++;
    return index;
}

bool has_ready_file(struct thread *thread) {
    add_to_poll(thread);
    return first_ready_entry() >= 0;
}

/* Wakes only one, because it may take what another one waits for too. */
bool wake_for_file(void) {
    FOR_EACH_THREAD(thread) { add_to_poll(thread); }
    int index = first_ready_entry();
    if (index < 0) return false;
    FOR_EACH_THREAD(thread) {
        index -= thread->copy_count;
        if (index >= 0) continue;
        wake(thread, BY_EVENT);
        break;
    }
    return true;
}

int64_t socket_timeout_ns(int copy, int option) {
    struct timeval timeout = {0};
    getsockopt(copy, SOL_SOCKET, option, &timeout, &(socklen_t){sizeof timeout});
    if (!timerisset(&timeout) || timeout.tv_sec > INT32_MAX) return NEVER;
    return timeout.tv_sec * SECOND + timeout.tv_usec * MICROSECOND;
}

long block(struct thread *thread, int fd, short events) {
    struct wait_state *wait = &thread->wait;
    if (wait->woken_by == BY_TIMEOUT) return -EAGAIN;
    if (wait->woken_by == BY_SIGNAL) return wait->until_ns == NEVER ? INTERRUPTED : -EINTR;
    int option = events & POLLOUT ? SO_SNDTIMEO : SO_RCVTIMEO;
    if (!wait->woken_by) wait->until_ns = deadline_after(socket_timeout_ns(copy_of(thread, fd), option));
    if (wait->until_ns != NEVER || wait->progress) wait->stop_effect = ENDS_WAIT;
    thread->empty_polls = 0;
    watch(thread, fd, events);
    return park(thread, wait->until_ns);
}

long block_until_ready(struct thread *thread, int fd, short events, int message_flags) {
    if (is_ready(thread, fd, events) || (events & POLLIN && is_ended_pipe(thread, fd))) return 0;
    if (!(message_flags & MSG_DONTWAIT) && !is_nonblocking(thread, fd)) return block(thread, fd, events);
    if (thread->wait.woken_by || !is_busy_polling(thread)) return -EAGAIN;
    watch(thread, fd, events);
    return park(thread, deadline_after(BUSY_WAIT_NS));
}

bool is_busy_polling(struct thread *thread) {
    enum { MOST_EMPTY_POLLS = 64, POLLS_PER_ROUND = 3 }; /* one round of its loop may have several */
    if (++thread->empty_polls <= MOST_EMPTY_POLLS) return false;
    thread->empty_polls = MOST_EMPTY_POLLS - POLLS_PER_ROUND;
    return true;
}
