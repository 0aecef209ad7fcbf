#include "scheduler.h"

#include "clock_page.h"
#include "dispatch.h"
#include "failpoints.h"
#include "family.h"
#include "image.h"
#include "signals/stops.h"
#include "spins.h"
#include "watchdog.h"

#define SLACK_NS (250 * MICROSECOND) /* shorter sleeps end within the step: Go's scheduler needs some of 20 us */
#define CLOCK_WATCH_NS MILLISECOND   /* a thread that moves the clock this far beyond a step is watching it */
#define MOST_LEAD_NS MILLISECOND     /* by which short sleeps may carry a node's clock ahead of the caller's */
#define OVERTAKE_ODDS 4              /* overtaking costs stops, since a woken thread often needs its waker's lock */
#define ANY_THREAD (-1)

static pid_t early_child; /* one that has stopped before its parent has reported it */

static int event_of(int status) { return status >> 16; }

static pid_t event_tid(pid_t reporter) {
    unsigned long tid = 0;
    ptrace(PTRACE_GETEVENTMSG, reporter, 0, &tid);
    return tid;
}

/* The kernel reports the first thread of a process last. The others of a dying process come in any order, so hooks
 * hear only of those that end by themselves. */
static void on_death(struct thread *thread, int status) {
    bool is_last = thread->tid == thread->process->pid;
    remove_thread(thread);
    if (is_last) CALL_HOOKS(on_exit, thread->process, status);
    if (is_last || thread->call == SYS_exit) CALL_HOOKS(after_exits);
}

int next_status(struct thread *running) {
    /* Waiting for one thread is cheaper. But a process's exit, and an exec, are reported only once its other threads
     * are reaped. */
    pid_t awaited = running->tid == running->process->pid ? ANY_THREAD : running->tid;
    for (;; awaited = ANY_THREAD) {
        int status;
        pid_t tid = waitpid(awaited, &status, __WALL);
        if (tid < 0 && (errno == EINTR || awaited != ANY_THREAD)) {
            on_busy_tick(running);
            continue;
        }
        must(tid, "following its threads");
        struct thread *thread = tid == running->tid ? running : find_thread(tid);
        if (!thread) {
            if (WIFSTOPPED(status)) early_child = tid;
        } else if (!WIFSTOPPED(status)) {
            on_death(thread, status);
        } else if (event_of(status) == PTRACE_EVENT_EXEC && thread != running) {
            remove_thread(thread); /* a thread that executes a program takes the place of the first */
            running->tid = tid;
        }
        if (tid == running->tid || running->is_dead) return status; /* a hook for another's exit may have reaped it */
    }
}

int first_status(pid_t tid) {
    int status = 0;
    while (waitpid(tid, &status, __WALL) < 0 && errno == EINTR) exit_if_orphaned();
    return status;
}

/* A node's first process inherits the zombies of one that ends. `next_status` would reap them at no fixed moment. */
static void reap_inherited_zombies(void) {
    for (;;) {
        siginfo_t child = {0};
        waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT);
        if (!child.si_pid || child.si_code == CLD_TRAPPED || find_thread(child.si_pid)) return;
        first_status(child.si_pid);
    }
}

void reap_process(pid_t pid) {
    struct thread *first = find_thread(pid);
    while (first && !first->is_dead) next_status(first);
    /* Its children may have asked for SIGKILL at its death. ptrace fails on a thread that has got one. */
    FOR_EACH_THREAD(thread) {
        unsigned long message;
        while (!thread->is_dead && ptrace(PTRACE_GETEVENTMSG, thread->tid, 0, &message)) next_status(thread);
    }
    if (options.is_node) reap_inherited_zombies();
}

void kill_process(struct process *process) {
    process->expects_kill = true;
    must(kill(process->pid, SIGKILL), "killing a process");
    reap_process(process->pid);
}

void kill_all(void) {
    if (!threads) return;
    while (threads) {
        kill(threads->process->pid, SIGKILL); /* it is not reaped, so its id can't have been reused */
        remove_thread(threads);
    }
    if (early_child) kill(early_child, SIGKILL);
    early_child = 0;
    for (;;) {
        int status;
        pid_t tid = waitpid(ANY_THREAD, &status, __WALL);
        if (tid < 0 && errno != EINTR) return;
        if (tid > 0 && WIFSTOPPED(status)) kill(tid, SIGKILL); /* one that was just born */
    }
}

static void on_birth(struct thread *parent, int event) {
    pid_t tid = event_tid(parent->tid);
    if (!tid || (tid != early_child && !WIFSTOPPED(first_status(tid)))) return;
    early_child = 0;
    bool is_thread = syscall(SYS_tgkill, parent->process->pid, tid, 0) == 0;
    struct thread *child = add_thread(tid, is_thread ? parent->process : NULL);
    if (!is_thread) child->process->parent = parent->process->pid;
    if (event == PTRACE_EVENT_VFORK) {
        parent->wait.channel = child->process;
        park_uninterruptibly(parent, NEVER);
    }
    CALL_HOOKS(on_birth, parent, child);
}

static void on_exec(struct thread *thread) {
    prepare_image(thread);
    if (!thread->is_dead) CALL_HOOKS(on_exec, thread);
}

static void on_signal(struct thread *thread, int number) {
    if (number == SIGSEGV && emulate_rdtsc(thread)) return;
    for (const struct family **family = families; *family && number; family++)
        if ((*family)->on_signal) number = (*family)->on_signal(thread, number);
    thread->signal = number;
}

static bool can_run(const struct thread *thread) {
    return thread->state == READY && !thread->is_dead && !thread->process->is_stopped;
}

/* Runs a thread to its next stop. Returns whether it has started a thread or used a futex there. */
static bool run_to_stop(struct thread *thread) {
    SHARED->spins = 0;
    SHARED->reads_until_slow = options.is_node ? SLOW_READ_EVERY : INT64_MAX;
    int status = continue_thread(thread, thread->signal);
    thread->signal = 0;
    if (thread->is_dead || status == SPINS) return false;
    switch (event_of(status)) {
    case 0:
        on_signal(thread, WSTOPSIG(status));
        return false;
    case PTRACE_EVENT_SECCOMP:
        begin_call(thread);
        return thread->call == SYS_futex;
    case PTRACE_EVENT_EXEC:
        on_exec(thread);
        return false;
    default:
        on_birth(thread, event_of(status));
        return true;
    }
}

/* Returns true once in `count` times. */
static bool draw_one_in(int count) {
    static uint64_t state;
    if (!state) state = ~options.seed;
    return next_random(&state) % count == 0;
}

/* Runs a thread until it waits or ends. A thread that it starts or wakes may overtake it. */
static void run(struct thread *thread) {
    SHARED->free_reads = thread->process->free_reads;
    while (can_run(thread)) {
        free_dead_threads();
        count_stop(thread);
        if (thread->handler) continue_call(thread);
        else if (run_to_stop(thread) && draw_one_in(OVERTAKE_ODDS)) break;
    }
    thread->process->free_reads = SHARED->free_reads;
    /* Nothing else may run until all threads of a dying process have ended, and its files are closed. */
    if (thread->is_dead && thread->call != SYS_exit) reap_process(thread->process->pid);
}

/* The seed chooses among the threads that can run. */
static struct thread *next_to_run(void) {
    if (is_halted) return NULL;
    struct thread *next = NULL;
    int count = 0;
    FOR_EACH_THREAD(thread) {
        if (!can_run(thread)) continue;
        count++;
        if (!next || draw_one_in(count)) next = thread;
    }
    return next;
}

static bool wake_one(void) {
    FOR_EACH_THREAD(thread) {
        if (can_run(thread)) return true;
    }
    for (const struct family **family = families; *family; family++)
        if ((*family)->wake_one && (*family)->wake_one()) return true;
    return wake_for_file();
}

/* The end of a thread's wait, or else what a family has due. */
struct timeout {
    int64_t due_ns;
    struct thread *thread;
    const struct family *family;
};

static struct timeout first_timeout(void) {
    struct timeout first = {.due_ns = NEVER};
    FOR_EACH_THREAD(thread) {
        if (thread->state != READY && !thread->process->is_stopped && thread->wait.until_ns < first.due_ns)
            first = (struct timeout){.due_ns = thread->wait.until_ns, .thread = thread};
    }
    for (const struct family **family = families; *family; family++) {
        int64_t due_ns = (*family)->due_ns ? (*family)->due_ns() : NEVER;
        if (due_ns < first.due_ns) first = (struct timeout){.due_ns = due_ns, .family = *family};
    }
    return first;
}

int64_t step(void) {
    reset_watchdog();
    if (paused_since_ns != NEVER) {
        advance_clock(paused_since_ns);
        stop_all();
    }
    advance_clock(request.monotonic_ns);
    int64_t end_ns = now_ns() + SLACK_NS;
    set_wall_offset(request.wall_ns - request.monotonic_ns);
    SHARED->trap_after_ns = end_ns + CLOCK_WATCH_NS;
    if (options.is_node) end_ns = MIN(end_ns, request.monotonic_ns + MOST_LEAD_NS);
    if (paused_since_ns != NEVER) continue_all();
    FOR_EACH_THREAD(thread) thread->process->free_reads = 0;
    for (struct frame frame; options.is_node && take_frame(&frame);) CALL_HOOKS(on_frame, &frame);
    for (;;) {
        for (struct thread *thread; (thread = next_to_run());) run(thread);
        CALL_HOOKS(exchange);
        if (is_halted) return NEVER;
        if (wake_one()) continue;
        struct timeout timeout = first_timeout();
        if (timeout.due_ns > end_ns) return timeout.due_ns;
        advance_clock(timeout.due_ns);
        if (timeout.thread) wake(timeout.thread, BY_TIMEOUT);
        if (timeout.family) timeout.family->on_due();
    }
}
