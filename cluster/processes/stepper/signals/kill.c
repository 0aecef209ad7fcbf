/* Sending signals. SIGKILL, SIGSTOP and SIGCONT have had their whole effect when the call returns. */
#include "delivery.h"

#include "stops.h"

#include <sys/prctl.h>

#define EVERY_PROCESS (-1)

/* `target` is the first argument of kill: a process, a negated group, or EVERY_PROCESS. */
static bool is_target(const struct process *process, const struct thread *sender, pid_t target) {
    if (target > 0) return process->pid == target;
    if (target == EVERY_PROCESS) return process != sender->process;
    return getpgid(process->pid) == (target ? -target : getpgid(sender->process->pid));
}

/* The sender comes last. */
static struct process *next_to_kill(const struct thread *sender, pid_t target) {
    if (sender->is_dead) return NULL;
    FOR_EACH_THREAD(thread) {
        if (thread->process != sender->process && is_target(thread->process, sender, target)) return thread->process;
    }
    return is_target(sender->process, sender, target) ? sender->process : NULL;
}

/* One at a time, because processes that die together end in any order. */
static long kill_targets(struct thread *sender, pid_t target) {
    long result = KERNEL;
    for (struct process *process; (process = next_to_kill(sender, target));) {
        kill_process(process);
        result = 0;
    }
    return result;
}

/* With a `tid` other than 0, the signal is for that thread of the target. */
static long send_signal(struct thread *sender, pid_t target, pid_t tid, int number) {
    if (sender->wait.woken_by) return 0;
    if (number == 0) return KERNEL;
    if (number == SIGKILL) return kill_targets(sender, target);
    long result = execute_call(sender);
    if (result < 0) return result;
    FOR_EACH_THREAD(thread) {
        struct process *process = thread->process;
        if (!is_target(process, sender, target)) continue;
        if (number == SIGCONT) thread->is_interrupted = false; /* it discards every pending SIGSTOP */
        if (thread->tid != (tid ? tid : process->pid)) continue;
        if (number == SIGSTOP || number == SIGCONT) set_stopped(thread, number == SIGSTOP);
        note_signal(process->pid, tid);
    }
    /* If the sender went on, it would take a signal that Linux gives to the first thread. */
    bool yields = !tid && sender->tid != sender->process->pid && is_target(sender->process, sender, target);
    return yields ? park_uninterruptibly(sender, now_ns()) : 0;
}

static long on_kill(struct thread *thread) {
    pid_t target = thread->arguments[0];
    int number = thread->arguments[1];
    return send_signal(thread, target, 0, number);
}

static long on_rt_sigqueueinfo(struct thread *thread) {
    pid_t pid = thread->arguments[0];
    return pid > 0 ? on_kill(thread) : KERNEL;
}

static long on_tgkill(struct thread *thread) {
    pid_t pid = thread->arguments[0];
    struct thread *receiver = find_thread(thread->arguments[1]);
    int number = thread->arguments[2];
    return receiver && receiver->process->pid == pid ? send_signal(thread, pid, receiver->tid, number) : KERNEL;
}

static long on_tkill(struct thread *thread) {
    struct thread *receiver = find_thread(thread->arguments[0]);
    int number = thread->arguments[1];
    return receiver ? send_signal(thread, receiver->process->pid, receiver->tid, number) : KERNEL;
}

static long on_pidfd_send_signal(struct thread *thread) {
    int pidfd = thread->arguments[0];
    int number = thread->arguments[1];
    unsigned flags = thread->arguments[3];
    if (flags) return -EINVAL; /* as before Linux 6.9 */
    char name[NAME_MAX];
    snprintf(name, sizeof name, "fdinfo/%d", pidfd);
    pid_t pid = read_proc_number(thread->tid, name, "\nPid:");
    if (!pid) return -EBADF;
    return pid > 0 ? send_signal(thread, pid, 0, number) : KERNEL;
}

static long on_prctl(struct thread *thread) {
    int operation = thread->arguments[0];
    int number = thread->arguments[1];
    if (operation == PR_SET_PDEATHSIG && number == SIGKILL) thread->process->expects_kill = true;
    return NEXT;
}

/* The work of the machine's OOM killer must not count as a server's failure. */
static void on_process_exit(struct process *process, int status) {
    if (options.is_node && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL && !process->expects_kill)
        finish(CANNOT_STEP, "a process was killed from outside, probably because this machine is out of memory");
}

static const struct handler calls[] = {
    CALL(kill, on_kill),        CALL(rt_sigqueueinfo, on_rt_sigqueueinfo),
    CALL(tgkill, on_tgkill),    CALL(rt_tgsigqueueinfo, on_tgkill),
    CALL(tkill, on_tkill),      CALL(pidfd_send_signal, on_pidfd_send_signal),
    NODE_CALL(prctl, on_prctl), END_OF_CALLS,
};

const struct family kill_family = {.calls = calls, .on_exit = on_process_exit};
