/* poll, select and epoll. We wait until a file is ready, and then the kernel gives the answer. */
#include "family.h"

#define MOST_FILES 65536
#define WORD_BITS 64

static int64_t from_ms(int timeout_ms) { return timeout_ms < 0 ? NEVER : timeout_ms * MILLISECOND; }

/* Parks a thread, unless the kernel will answer at once. It does so for a bad timeout too. */
static long begin_wait(struct thread *thread, int64_t timeout_ns) {
    if (timeout_ns == 0) CALL_HOOKS(before_poll);
    if (timeout_ns < 0 || has_ready_file(thread)) return KERNEL;
    if (timeout_ns == 0) return is_busy_polling(thread) ? park(thread, deadline_after(BUSY_WAIT_NS)) : KERNEL;
    thread->empty_polls = 0;
    return park(thread, deadline_after(timeout_ns));
}

/* Only the kernel can deliver a signal under the call's own mask. */
static long end_wait(struct thread *thread) {
    if (thread->wait.woken_by == BY_TIMEOUT) return 0;
    if (thread->process->is_stopped) return -EINTR;
    return thread->wait.woken_by == BY_SIGNAL && !thread->wait.mask_address ? -EINTR : KERNEL;
}

/* Like Linux, poll and select go on with the files that their descriptors have now. Returns the timeout for that. */
static int64_t restart_if_file_is_lost(struct thread *thread, int64_t timeout_ns) {
    if (thread->wait.woken_by != BY_EVENT || !has_lost_file(thread)) return timeout_ns;
    close_copies(thread);
    thread->wait.woken_by = NOT_WOKEN;
    return timeout_ns == NEVER ? NEVER : MAX(thread->wait.until_ns - now_ns(), 1);
}

static long poll_files(struct thread *thread, int64_t timeout_ns) {
    static struct pollfd files[MOST_FILES];
    uint64_t files_address = thread->arguments[0];
    unsigned count = thread->arguments[1];
    if (thread->wait.woken_by && end_wait(thread) == KERNEL) return KERNEL;
    if (count > MOST_FILES) return -EINVAL;
    if (!peek(thread, files_address, files, count * sizeof *files)) return -EFAULT;
    if (thread->wait.woken_by) {
        for (unsigned i = 0; i < count; i++) files[i].revents = 0;
        poke(thread, files_address, files, count * sizeof *files);
        return end_wait(thread);
    }
    for (unsigned i = 0; i < count; i++)
        if (files[i].fd >= 0 && !watch(thread, files[i].fd, files[i].events)) return KERNEL;
    return begin_wait(thread, timeout_ns);
}

static long select_files(struct thread *thread, int64_t timeout_ns) {
    enum { READS, WRITES, EXCEPTIONS };
    int count = MIN((int)thread->arguments[0], MOST_FILES);
    const uint64_t *set_addresses = &thread->arguments[1];
    if (count < 0) return -EINVAL;
    /* Old programs pass their limit of files with an ordinary set. Linux stops at the end of their table. */
    if (count > FD_SETSIZE) count = MIN(count, read_proc_number(thread->tid, "status", "\nFDSize:"));
    uint64_t words[MOST_FILES / WORD_BITS];
    size_t size = howmany(count, WORD_BITS) * sizeof *words;
    if (thread->wait.woken_by == BY_TIMEOUT) {
        memset(words, 0, size);
        for (int set = READS; set <= EXCEPTIONS; set++) poke(thread, set_addresses[set], words, size);
    }
    if (thread->wait.woken_by) return end_wait(thread);
    for (int set = READS; set <= WRITES; set++) {
        if (!set_addresses[set]) continue;
        if (!peek(thread, set_addresses[set], words, size)) return -EFAULT;
        for (int fd = 0; fd < count; fd++) {
            bool is_in_set = words[fd / WORD_BITS] >> fd % WORD_BITS & 1;
            if (is_in_set && !watch(thread, fd, set == READS ? POLLIN : POLLOUT)) return -EBADF;
        }
    }
    return begin_wait(thread, timeout_ns);
}

/* For the calls that replace their timeout with the time that is left, which the kernel takes from the real clock. */
static long wait_and_update(struct thread *thread, long (*wait)(struct thread *, int64_t), uint64_t timeout_address) {
    bool has_timeval = thread->call == SYS_select;
    int64_t left_ns = has_timeval ? peek_timeval(thread, timeout_address) : peek_timespec(thread, timeout_address);
    left_ns = restart_if_file_is_lost(thread, left_ns);
    thread->wait.stop_effect = KEEPS_TIME_LEFT; /* Linux restarts the call with the replaced timeout */
    long result = wait(thread, left_ns);
    if (result == PARKED || left_ns <= 0 || left_ns == NEVER) return result;
    if (result == KERNEL) result = execute_call(thread);
    if (thread->wait.woken_by) left_ns = MAX(thread->wait.until_ns - now_ns(), 0);
    struct timeval timeval = to_timeval(left_ns);
    struct timespec timespec = to_timespec(left_ns);
    if (has_timeval) poke(thread, timeout_address, &timeval, sizeof timeval);
    else poke(thread, timeout_address, &timespec, sizeof timespec);
    return result;
}

static long on_poll(struct thread *thread) {
    int timeout_ms = thread->arguments[2];
    return poll_files(thread, restart_if_file_is_lost(thread, from_ms(timeout_ms)));
}

static long on_ppoll(struct thread *thread) {
    uint64_t timeout_address = thread->arguments[2];
    thread->wait.mask_address = thread->arguments[3];
    return wait_and_update(thread, poll_files, timeout_address);
}

static long on_select(struct thread *thread) {
    uint64_t timeout_address = thread->arguments[4];
    return wait_and_update(thread, select_files, timeout_address);
}

static long on_pselect6(struct thread *thread) {
    uint64_t mask_pointer_address = thread->arguments[5];
    if (mask_pointer_address) peek(thread, mask_pointer_address, &thread->wait.mask_address, sizeof(uint64_t));
    return on_select(thread);
}

static long wait_for_epoll(struct thread *thread, int64_t timeout_ns) {
    int epoll = thread->arguments[0];
    int most_events = thread->arguments[2];
    if (thread->wait.woken_by) return end_wait(thread);
    if (timeout_ns) thread->wait.stop_effect = ENDS_WAIT;
    return most_events > 0 && watch(thread, epoll, POLLIN) ? begin_wait(thread, timeout_ns) : KERNEL;
}

static long on_epoll_wait(struct thread *thread) {
    int timeout_ms = thread->arguments[3];
    return wait_for_epoll(thread, from_ms(timeout_ms));
}

static long on_epoll_pwait(struct thread *thread) {
    thread->wait.mask_address = thread->arguments[4];
    return on_epoll_wait(thread);
}

static long on_epoll_pwait2(struct thread *thread) {
    uint64_t timeout_address = thread->arguments[3];
    thread->wait.mask_address = thread->arguments[4];
    return wait_for_epoll(thread, peek_timespec(thread, timeout_address));
}

static const struct handler calls[] = {
    CALL(poll, on_poll),
    CALL(ppoll, on_ppoll),
    CALL(select, on_select),
    CALL(pselect6, on_pselect6),
    CALL(epoll_wait, on_epoll_wait),
    CALL(epoll_pwait, on_epoll_pwait),
    CALL(epoll_pwait2, on_epoll_pwait2),
    END_OF_CALLS,
};

const struct family polling_family = {.calls = calls};
