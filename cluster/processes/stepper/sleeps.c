/* Sleeping and yielding. */
#include "family.h"

#include <sys/prctl.h>

#define MOST_SLACK_NS ((uint64_t)SECOND) /* Linux may end a sleep at any time within the slack */
#define YIELD_NS MICROSECOND
#define YIELDS_PER_DOUBLING 32
#define MOST_DOUBLINGS 10

static long end_sleep(struct thread *thread, uint64_t remaining_address) {
    if (thread->wait.woken_by != BY_SIGNAL) return 0;
    struct timespec remaining = to_timespec(MAX(thread->wait.until_ns - now_ns(), 0));
    poke(thread, remaining_address, &remaining, sizeof remaining);
    return -EINTR;
}

static long on_nanosleep(struct thread *thread) {
    uint64_t duration_address = thread->arguments[0];
    uint64_t remaining_address = thread->arguments[1];
    if (thread->wait.woken_by) return end_sleep(thread, remaining_address);
    int64_t duration_ns = duration_address ? peek_timespec(thread, duration_address) : -EFAULT;
    if (duration_ns < 0) return duration_ns;
    return park_on_clock(thread, CLOCK_MONOTONIC, deadline_after(duration_ns));
}

static long on_clock_nanosleep(struct thread *thread) {
    clockid_t clock = thread->arguments[0];
    bool is_absolute = thread->arguments[1] & TIMER_ABSTIME;
    uint64_t time_address = thread->arguments[2];
    uint64_t remaining_address = thread->arguments[3];
    if (thread->wait.woken_by) return end_sleep(thread, is_absolute ? 0 : remaining_address);
    int64_t time_ns = time_address ? peek_timespec(thread, time_address) : -EFAULT;
    if (time_ns < 0) return time_ns;
    if (is_absolute) return park_on_clock(thread, clock, time_ns);
    return park_on_clock(thread, CLOCK_MONOTONIC, deadline_after(time_ns));
}

/* In a node, a thread that only yields waits longer and longer. Otherwise a second of that would take a million stops.
 */
static long on_sched_yield(struct thread *thread) {
    if (thread->wait.woken_by) return 0;
    int doublings = options.is_node ? MIN(thread->repeats / YIELDS_PER_DOUBLING, MOST_DOUBLINGS) : 0;
    return park_uninterruptibly(thread, deadline_after(YIELD_NS << doublings));
}

static long on_prctl(struct thread *thread) {
    int operation = thread->arguments[0];
    uint64_t slack_ns = thread->arguments[1];
    if (operation == PR_SET_TIMERSLACK) thread->timer_slack_ns = MIN(slack_ns, MOST_SLACK_NS);
    return NEXT;
}

static void on_birth(struct thread *parent, struct thread *child) { child->timer_slack_ns = parent->timer_slack_ns; }

static const struct handler calls[] = {
    CALL(nanosleep, on_nanosleep),
    CALL(clock_nanosleep, on_clock_nanosleep),
    CALL(sched_yield, on_sched_yield),
    NODE_CALL(prctl, on_prctl),
    END_OF_CALLS,
};

const struct family sleep_family = {.calls = calls, .on_birth = on_birth};
