#include "watchdog.h"

#include "dispatch.h"
#include "family.h"
#include "program.h"
#include "spins.h"

#include <ctype.h>

#define IDLE_TICK_NS (250 * MILLISECOND)
#define SPIN_TICK_NS (4 * MILLISECOND) /* a node that has spun will do so again, and each time costs two ticks */

struct limits {
    int64_t tick_ns;
    int64_t spin_ns;    /* of CPU time between two stops */
    int64_t step_ns;    /* of CPU time in one step */
    int64_t stops;      /* in one step */
    int64_t blocked_ns; /* asleep in the kernel, without using any CPU time */
};

/* A program that reaches a limit can fall back to real time. A server can't, and its whole start may be one step. */
static const struct limits program_limits = {10 * MILLISECOND, 2 * SECOND, 30 * SECOND, 300000, 3 * SECOND};
static const struct limits node_limits = {IDLE_TICK_NS, 20 * SECOND, 300 * SECOND, 5000000, 10 * SECOND};

static const struct limits *limits;
static struct limits used;
static int64_t tick_ns;
static struct {
    pid_t pid;
    int64_t cpu_ns, stops;
} last_tick;

static void tick_every(int64_t interval_ns) {
    struct timeval interval = to_timeval(interval_ns);
    if (interval_ns != tick_ns) setitimer(ITIMER_REAL, &(struct itimerval){interval, interval}, NULL);
    tick_ns = interval_ns;
}

static void on_alarm(int number) { (void)number; }

void start_ticks(void) {
    limits = options.is_node ? &node_limits : &program_limits;
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
    tick_ns = 0; /* a child does not inherit the timer */
    tick_every(IDLE_TICK_NS);
}

void on_idle_tick(void) {
    exit_if_orphaned();
    tick_every(IDLE_TICK_NS);
}

void reset_watchdog(void) {
    used = (struct limits){0};
    last_tick.pid = 0;
    tick_every(has_found_spin() ? SPIN_TICK_NS : limits->tick_ns);
}

/* A node has several programs, so the text names the one. */
[[noreturn]] static void give_up(struct thread *thread, const char *reason) {
    if (options.is_node) finish(CANNOT_STEP, "in `%s`, %s", program_name(thread), reason);
    finish(CANNOT_STEP, "%s", reason);
}

void count_stop(struct thread *thread) {
    used.spin_ns = used.blocked_ns = 0;
    if (++used.stops > limits->stops) give_up(thread, "a thread makes system calls without ever waiting");
}

static int64_t cpu_time_ns(pid_t pid) {
    clockid_t clock;
    struct timespec time = {0};
    if (!clock_getcpuclockid(pid, &clock)) clock_gettime(clock, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

/* A thread that waits for a core, for a disk, or for the caller to read its errors is not blocked. */
static bool is_blocked(struct thread *thread) {
    char text[128];
    read_proc(thread->tid, "stat", text, sizeof text);
    const char *name_end = strrchr(text, ')');
    if (name_end && strncmp(name_end, ") S", 3) != 0) return false;
    if (options.is_node) return true;
    /* Only a blocked writer gets room in its pipe: one that doesn't block would see when the tick came. */
    return !read_program_output() && poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, 0) > 0;
}

[[noreturn]] static void give_up_blocked(struct thread *thread) {
    char call[32], reason[128];
    read_proc(thread->tid, "syscall", call, sizeof call);
    if (!isdigit(call[0])) give_up(thread, "a thread waits for something that is not emulated");
    snprintf(reason, sizeof reason, "a thread waits in %s, which is not emulated", call_name(strtol(call, NULL, 10)));
    give_up(thread, reason);
}

void on_busy_tick(struct thread *running) {
    exit_if_orphaned();
    pid_t pid = running->process->pid;
    int64_t cpu_ns = cpu_time_ns(pid);
    int64_t computed_ns = pid == last_tick.pid ? MAX(cpu_ns - last_tick.cpu_ns, 0) : 0;
    used.step_ns += computed_ns;
    if (used.stops == last_tick.stops) used.spin_ns += computed_ns;
    last_tick.pid = pid;
    last_tick.cpu_ns = cpu_ns;
    last_tick.stops = used.stops;
    if (used.spin_ns > limits->spin_ns || used.step_ns > limits->step_ns)
        give_up(running, "a thread computes without ever waiting");
    used.blocked_ns = is_blocked(running) && !computed_ns ? used.blocked_ns + tick_ns : 0;
    if (used.blocked_ns > limits->blocked_ns) give_up_blocked(running);
    if (options.is_node) interrupt_if_computing();
    if (has_found_spin()) tick_every(SPIN_TICK_NS);
}
