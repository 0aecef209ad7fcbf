/* File locks and System V semaphores. The kernel keeps them, and a thread tries to get one without blocking. Many calls
 * can release a lock, so a waiter tries again whenever another thread has run. */
#include "family.h"

#include <sys/file.h>
#include <sys/sem.h>

#ifndef F_OFD_SETLK
#define F_OFD_SETLK 37
#define F_OFD_SETLKW 38
#endif

#define LONGEST_DEADLOCK 10 /* in processes; Linux looks no further either */

static const char lock_channel;

static bool is_waiter(const struct thread *thread) { return thread->wait.channel == &lock_channel; }

static void wake_waiters(void) { wake_all(&lock_channel); }

static long wait_for_lock(struct thread *thread, int64_t until_ns) {
    if (!thread->wait.woken_by) wake_waiters(); /* it may have released another one */
    thread->wait.channel = &lock_channel;
    return park(thread, until_ns);
}

static bool wake_for_lock(void) {
    struct thread *first = NULL;
    int64_t last_turn = 0;
    FOR_EACH_THREAD(thread) {
        if (!is_waiter(thread)) last_turn = MAX(last_turn, thread->turn);
        else if (!first || thread->turn < first->turn) first = thread;
    }
    if (!first || first->turn > last_turn) return false;
    wake(first, BY_EVENT);
    return true;
}

/* A program shares its files with processes that we don't see, so it also tries again from time to time. */
static long wait_for_file_lock(struct thread *thread) {
    if (thread->wait.woken_by == BY_SIGNAL) return INTERRUPTED;
    return wait_for_lock(thread, options.is_node ? NEVER : deadline_after(BUSY_WAIT_NS));
}

static long on_flock(struct thread *thread) {
    int fd = thread->arguments[0];
    int operation = thread->arguments[1];
    if (operation & (LOCK_NB | LOCK_UN)) return KERNEL;
    long result = MAKE_CALL(thread, flock, fd, operation | LOCK_NB);
    return result == -EAGAIN ? wait_for_file_lock(thread) : result;
}

/* The process that holds the record lock for which another one waits, or 0. */
static pid_t blocker_of(pid_t pid) {
    FOR_EACH_THREAD(thread) {
        int fd = thread->arguments[0];
        int command = thread->arguments[1];
        uint64_t lock_address = thread->arguments[2];
        if (thread->process->pid != pid || !thread->handler || thread->call != SYS_fcntl || command != F_SETLKW)
            continue;
        struct flock lock;
        peek(thread, lock_address, &lock, sizeof lock);
        uint64_t scratch = poke_scratch(thread, &lock, sizeof lock);
        if (MAKE_CALL(thread, fcntl, fd, F_GETLK, scratch) < 0) continue;
        peek(thread, scratch, &lock, sizeof lock);
        if (lock.l_type != F_UNLCK) return lock.l_pid;
    }
    return 0;
}

static bool is_deadlocked(const struct process *process) {
    pid_t pid = process->pid;
    for (int i = 0; i < LONGEST_DEADLOCK && pid > 0; i++) {
        pid = blocker_of(pid);
        if (pid == process->pid) return true;
    }
    return false;
}

static long on_fcntl(struct thread *thread) {
    int fd = thread->arguments[0];
    int command = thread->arguments[1];
    uint64_t lock_address = thread->arguments[2];
    if (command != F_SETLKW && command != F_OFD_SETLKW) return NEXT;
    long result = MAKE_CALL(thread, fcntl, fd, command == F_SETLKW ? F_SETLK : F_OFD_SETLK, lock_address);
    if (result != -EAGAIN) return result;
    if (command == F_SETLKW && !thread->wait.woken_by && is_deadlocked(thread->process)) return -EDEADLK;
    return wait_for_file_lock(thread);
}

static bool refuses_to_wait(struct thread *thread, uint64_t operations_address, size_t count) {
    bool waits = false, refuses = false;
    for (size_t i = 0; i < count; i++) {
        struct sembuf operation;
        peek(thread, operations_address + i * sizeof operation, &operation, sizeof operation);
        if (operation.sem_op > 0) continue;
        if (operation.sem_flg & IPC_NOWAIT) refuses = true;
        else waits = true;
    }
    if (waits && refuses) refuse_call(thread, "IPC_NOWAIT in only some operations");
    return refuses;
}

static long on_semop(struct thread *thread) {
    int id = thread->arguments[0];
    uint64_t operations_address = thread->arguments[1];
    unsigned count = thread->arguments[2];
    int64_t timeout_ns = thread->call == SYS_semtimedop ? peek_timespec(thread, thread->arguments[3]) : NEVER;
    struct wait_state *wait = &thread->wait;
    if (timeout_ns < 0) return timeout_ns;
    uint64_t no_time = poke_scratch(thread, &(struct timespec){0}, sizeof(struct timespec));
    long result = MAKE_CALL(thread, semtimedop, id, operations_address, count, no_time);
    if (result == -EINVAL && wait->woken_by) return -EIDRM;
    if (result != -EAGAIN && result != -EINTR) return result;
    if (wait->woken_by == BY_SIGNAL) return -EINTR;
    if (wait->woken_by == BY_TIMEOUT || refuses_to_wait(thread, operations_address, count)) return -EAGAIN;
    wait->stop_effect = ENDS_WAIT;
    return wait_for_lock(thread, wait->woken_by ? wait->until_ns : deadline_after(timeout_ns));
}

static const struct handler calls[] = {
    CALL(flock, on_flock), CALL(fcntl, on_fcntl), CALL(semop, on_semop), CALL(semtimedop, on_semop), END_OF_CALLS,
};

const struct family lock_family = {.calls = calls, .wake_one = wake_for_lock, .after_exits = wake_waiters};
