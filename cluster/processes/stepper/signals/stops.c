#include "stops.h"

#include "../dispatch.h"
#include "../scheduler.h"
#include "delivery.h"

/* The kernel does that between two calls. It runs none of the thread's own code. */
static void look_for_signals(struct thread *thread) {
    MAKE_CALL(thread, getpid, 0);
    MAKE_CALL(thread, getpid, 0);
}

/* The kernel reports a stop to the parent once each thread has looked for signals. */
static void join_stop(struct thread *thread) {
    if (thread->handler) {
        look_for_signals(thread);
        return;
    }
    if (thread->is_dead || thread->wait.channel) return; /* with a channel, it is in vfork */
    siginfo_t info;
    do {
        ptrace(PTRACE_CONT, thread->tid, 0, (long)thread->signal);
        thread->signal = WSTOPSIG(next_status(thread));
    } while (ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) == 0); /* which fails once it has stopped */
    thread->signal = 0;
    if (thread->is_dead) reap_process(thread->process->pid); /* a fatal signal was pending too */
}

/* A woken thread counts too, since it may only be about to try again. */
static bool waits_with(const struct thread *thread, enum stop_effect effect) {
    return thread->handler && thread->wait.stop_effect == effect;
}

static void stop_waits(struct process *process) {
    process->stopped_ns = now_ns();
    FOR_EACH_THREAD(thread) {
        if (thread->process != process || !waits_with(thread, ENDS_WAIT)) continue;
        wake(thread, BY_SIGNAL);
        continue_call(thread);
    }
}

static void continue_waits(struct process *process) {
    FOR_EACH_THREAD(thread) {
        if (thread->process != process || !thread->handler) continue;
        if (waits_with(thread, KEEPS_TIME_LEFT) && thread->wait.until_ns != NEVER)
            thread->wait.until_ns = deadline_after(MAX(thread->wait.until_ns - process->stopped_ns, 0));
        /* Otherwise the parent would get its SIGCHLD only when a wait ends. */
        if (thread->tid == process->pid) look_for_signals(thread);
    }
}

/* Only `receiver` is sure to find the signal, so it stops first. */
void set_stopped(struct thread *receiver, bool is_stopped) {
    struct process *process = receiver->process;
    if (process->is_stopped == is_stopped) return;
    process->is_stopped = is_stopped;
    if (is_stopped) join_stop(receiver);
    FOR_EACH_THREAD(thread) {
        if (is_stopped && thread->process == process && thread != receiver) join_stop(thread);
        bool waits_for_child =
            thread->state == INTERRUPTIBLE && (thread->call == SYS_wait4 || thread->call == SYS_waitid);
        if (waits_for_child && thread->process->pid == process->parent) wake(thread, BY_EVENT);
    }
    if (is_stopped) stop_waits(process);
    else continue_waits(process);
    note_signal(process->parent, 0);
}

static void signal_all(int number) {
    FOR_EACH_THREAD(thread) {
        if (thread->is_dead || thread->tid != thread->process->pid) continue;
        must(kill(thread->tid, number), "signalling a process");
        set_stopped(thread, number == SIGSTOP);
        note_signal(thread->tid, 0);
    }
}

void stop_all(void) { signal_all(SIGSTOP); }

void continue_all(void) {
    FOR_EACH_THREAD(thread) thread->is_interrupted = false; /* SIGCONT discards every pending SIGSTOP */
    signal_all(SIGCONT);
    CALL_HOOKS(on_due); /* the kernel's timers have expired before any thread runs again */
}
