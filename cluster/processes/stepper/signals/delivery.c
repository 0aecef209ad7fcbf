#include "delivery.h"

#include "signalfd.h"

#define STATUS_BYTES 8192

/* The terminal's stop signals have no effect in a session without a terminal. */
static const signal_set IGNORED_BY_DEFAULT = SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH) |
                                             SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) |
                                             SIGNAL_BIT(SIGTTOU);

struct signal_status {
    signal_set pending, blocked, ignored;
};

static signal_set parse_set(const char *status, const char *field) {
    const char *line = strstr(status, field);
    return line ? strtoull(line + strlen(field), NULL, 16) : 0;
}

static struct signal_status read_status(const struct thread *thread) {
    char text[STATUS_BYTES];
    read_proc(thread->tid, "status", text, sizeof text);
    return (struct signal_status){
        .pending = parse_set(text, "\nSigPnd:") | parse_set(text, "\nShdPnd:"),
        .blocked = parse_set(text, "\nSigBlk:"),
        .ignored = parse_set(text, "\nSigIgn:") | (IGNORED_BY_DEFAULT & ~parse_set(text, "\nSigCgt:")),
    };
}

signal_set pending_signals(const struct thread *thread) { return read_status(thread).pending; }

signal_set ignored_signals(const struct thread *thread) { return read_status(thread).ignored; }

void note_signal(pid_t pid, pid_t tid) {
    FOR_EACH_THREAD(thread) {
        if (thread->process->pid != pid || (tid && thread->tid != tid)) continue;
        thread->may_have_signal = true;
        thread->signals_checked_turn = 0;
        update_signalfds(thread);
    }
}

static void hide_cpu_times(siginfo_t *info) {
    if (info->si_signo == SIGCHLD && info->si_code > 0) info->si_utime = info->si_stime = 0;
}

long take_signal(struct thread *thread, signal_set wanted, siginfo_t *info) {
    struct arguments {
        siginfo_t info;
        signal_set wanted;
        struct timespec no_time;
    } arguments = {.wanted = wanted};
    uint64_t address = poke_scratch(thread, &arguments, sizeof arguments);
    long number = MAKE_CALL(thread, rt_sigtimedwait, address + offsetof(struct arguments, wanted), address,
                            address + offsetof(struct arguments, no_time), sizeof wanted);
    peek(thread, address, info, sizeof *info);
    hide_cpu_times(info);
    return number;
}

/* Whether a pending signal ends a thread's wait. The kernel queues even an ignored one for a traced thread. */
static bool is_interrupted(struct thread *thread) {
    struct signal_status status = read_status(thread);
    thread->may_have_signal = status.pending != 0;
    if (thread->wait.mask_address) peek(thread, thread->wait.mask_address, &status.blocked, sizeof status.blocked);
    return status.pending & (thread->wait.wanted_signals | ~(status.blocked | status.ignored));
}

/* No thread is ready now, so no other can take the signal first. As on Linux, a process's first thread is preferred. */
static bool wake_for_signal(void) {
    FOR_EACH_THREAD(thread) {
        if (thread->state != INTERRUPTIBLE || thread->process->is_stopped) continue;
        if (!thread->may_have_signal || thread->signals_checked_turn == thread->turn) continue;
        thread->signals_checked_turn = thread->turn;
        if (is_interrupted(thread)) {
            wake(thread, BY_SIGNAL);
            return true;
        }
        if (thread->may_have_signal) update_signalfds(thread);
    }
    return false;
}

static long on_pause(struct thread *thread) { return thread->wait.woken_by ? -EINTR : park(thread, NEVER); }

static long on_rt_sigsuspend(struct thread *thread) {
    uint64_t mask_address = thread->arguments[0];
    size_t mask_size = thread->arguments[1];
    signal_set mask;
    if (thread->wait.woken_by) return KERNEL; /* which delivers the signal under the call's mask */
    if (mask_size != sizeof mask) return -EINVAL;
    if (!peek(thread, mask_address, &mask, sizeof mask)) return -EFAULT;
    thread->wait.mask_address = mask_address;
    return park(thread, NEVER);
}

static long on_rt_sigtimedwait(struct thread *thread) {
    uint64_t set_address = thread->arguments[0];
    uint64_t info_address = thread->arguments[1];
    int64_t timeout_ns = peek_timespec(thread, thread->arguments[2]);
    size_t set_size = thread->arguments[3];
    struct wait_state *wait = &thread->wait;
    if (set_size != sizeof(signal_set)) return -EINVAL;
    if (!peek(thread, set_address, &wait->wanted_signals, set_size)) return -EFAULT;
    if (timeout_ns < 0) return timeout_ns;

    if (pending_signals(thread) & wait->wanted_signals) {
        siginfo_t info;
        long number = take_signal(thread, wait->wanted_signals, &info);
        return !info_address || poke(thread, info_address, &info, sizeof info) ? number : -EFAULT;
    }
    if (wait->woken_by) return wait->woken_by == BY_SIGNAL ? -EINTR : -EAGAIN;
    if (timeout_ns == 0) return is_busy_polling(thread) ? park(thread, deadline_after(BUSY_WAIT_NS)) : -EAGAIN;
    wait->stop_effect = ENDS_WAIT;
    return park(thread, deadline_after(timeout_ns));
}

static int on_signal(struct thread *thread, int number) {
    siginfo_t info;
    if (number != SIGCHLD || ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info)) return number;
    hide_cpu_times(&info);
    ptrace(PTRACE_SETSIGINFO, thread->tid, 0, &info);
    return number;
}

static void on_birth(struct thread *parent, struct thread *child) { child->may_have_signal = parent->may_have_signal; }

/* Its parent gets SIGCHLD, and its children what they have asked for with PR_SET_PDEATHSIG. */
static void on_process_exit(struct process *process, int status) {
    (void)status;
    note_signal(process->parent, 0);
    FOR_EACH_THREAD(thread) {
        if (thread->is_dead || thread->process->parent != process->pid) continue;
        if (pending_signals(thread) & SIGNAL_BIT(SIGKILL)) reap_process(thread->process->pid);
        else note_signal(thread->process->pid, thread->tid);
    }
}

static const struct handler calls[] = {
    CALL(pause, on_pause),
    CALL(rt_sigsuspend, on_rt_sigsuspend),
    CALL(rt_sigtimedwait, on_rt_sigtimedwait),
    END_OF_CALLS,
};

const struct family delivery_family = {
    .calls = calls,
    .wake_one = wake_for_signal,
    .on_birth = on_birth,
    .on_signal = on_signal,
    .on_exit = on_process_exit,
};
