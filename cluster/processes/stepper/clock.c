#include "family.h"

#include "clock_page.h"

#include <sys/timex.h>

#define MOST_SECONDS 4000000000LL         /* a later deadline never comes; an earlier one fits into 63 bits of ns */
#define CPU_READ_NS (10 * MICROSECOND)    /* a CPU-time clock advances only when it is read, by this much */
#define TIMER_SLACK_NS (50 * MICROSECOND) /* no sleep is shorter on Linux, which slows loops around short ones */
#define RDTSC_NS MICROSECOND              /* its cost is high, so that a loop around it needs few stops */

int64_t now_ns(void) { return SHARED->now_ns; }
int64_t wall_offset_ns(void) { return SHARED->wall_offset_ns; }
bool is_wall_clock(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }
void advance_clock(int64_t to_ns) { SHARED->now_ns = MAX(now_ns(), to_ns); }

/* The clock of a given process or thread has a negative id. */
bool is_cpu_clock(clockid_t clock) {
    return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

int64_t peek_timespec(struct thread *thread, uint64_t address) {
    struct timespec time;
    if (!address) return NEVER;
    if (!peek(thread, address, &time, sizeof time)) return -EFAULT;
    if (time.tv_sec < 0 || time.tv_nsec < 0 || time.tv_nsec >= SECOND) return -EINVAL;
    return time.tv_sec > MOST_SECONDS ? NEVER : time.tv_sec * SECOND + time.tv_nsec;
}

int64_t peek_timeval(struct thread *thread, uint64_t address) {
    struct timeval time;
    if (!address) return NEVER;
    if (!peek(thread, address, &time, sizeof time)) return -EFAULT;
    if (time.tv_sec < 0 || time.tv_usec < 0 || time.tv_usec > INT32_MAX) return -EINVAL; /* select takes over 1 s */
    return time.tv_sec > MOST_SECONDS ? NEVER : time.tv_sec * SECOND + time.tv_usec * MICROSECOND;
}

struct timespec to_timespec(int64_t time_ns) { return (struct timespec){time_ns / SECOND, time_ns % SECOND}; }
struct timeval to_timeval(int64_t time_ns) {
    return (struct timeval){time_ns / SECOND, time_ns % SECOND / MICROSECOND};
}

int64_t deadline_after(int64_t duration_ns) { return duration_ns == NEVER ? NEVER : now_ns() + duration_ns; }

int64_t deadline_at(clockid_t clock, int64_t time_ns) {
    return time_ns != NEVER && is_wall_clock(clock) ? time_ns - wall_offset_ns() : time_ns;
}

long park_on_clock(struct thread *thread, clockid_t clock, int64_t time_ns) {
    int64_t until_ns = deadline_at(clock, time_ns);
    if (!options.is_node) return park(thread, until_ns); /* the stored runs of programs depend on this */
    thread->empty_polls = 0;
    thread->wait.is_on_wall_clock = is_wall_clock(clock) && until_ns != NEVER;
    return park(thread, MAX(until_ns, deadline_after(MAX(thread->timer_slack_ns, TIMER_SLACK_NS))));
}

void set_wall_offset(int64_t offset_ns) {
    FOR_EACH_THREAD(thread) {
        if (thread->handler && thread->wait.is_on_wall_clock) thread->wait.until_ns -= offset_ns - wall_offset_ns();
    }
    SHARED->wall_offset_ns = offset_ns;
}

int64_t read_clock(struct thread *thread, clockid_t clock, int64_t cost_ns) {
    advance_clock(now_ns() + cost_ns);
    if (now_ns() > SHARED->trap_after_ns) park_uninterruptibly(thread, now_ns() + BUSY_WAIT_NS);
    if (is_cpu_clock(clock)) {
        thread->process->cpu_ns += CPU_READ_NS;
        return thread->process->cpu_ns;
    }
    return now_ns() + (is_wall_clock(clock) ? wall_offset_ns() : 0);
}

static long on_clock_gettime(struct thread *thread) {
    clockid_t clock = thread->arguments[0];
    uint64_t time_address = thread->arguments[1];
    struct timespec time = to_timespec(read_clock(thread, clock, CLOCK_READ_NS));
    return poke(thread, time_address, &time, sizeof time) ? 0 : -EFAULT;
}

/* The kernel's answer for a coarse clock depends on how it was built. */
static long on_clock_getres(struct thread *thread) {
    uint64_t resolution_address = thread->arguments[1];
    struct timespec resolution = to_timespec(1);
    long result = execute_call(thread);
    if (result == 0) poke(thread, resolution_address, &resolution, sizeof resolution);
    return result;
}

static long on_gettimeofday(struct thread *thread) {
    uint64_t time_address = thread->arguments[0];
    uint64_t zone_address = thread->arguments[1];
    struct timeval time = to_timeval(read_clock(thread, CLOCK_REALTIME, CLOCK_READ_NS));
    poke(thread, time_address, &time, sizeof time);
    poke(thread, zone_address, &(struct timezone){0}, sizeof(struct timezone));
    return 0;
}

static long on_time(struct thread *thread) {
    uint64_t time_address = thread->arguments[0];
    time_t time = read_clock(thread, CLOCK_REALTIME, CLOCK_READ_NS) / SECOND;
    poke(thread, time_address, &time, sizeof time);
    return time;
}

/* Some servers ask NTP how wrong the clock may be. It claims to be exact, even during a clock fault. */
static long on_adjtimex(struct thread *thread) {
    uint64_t state_address = thread->arguments[thread->call == SYS_adjtimex ? 0 : 1];
    struct timex state;
    if (!peek(thread, state_address, &state, sizeof state)) return -EFAULT;
    if (state.modes && state.modes != ADJ_OFFSET_SS_READ) return -EPERM;
    memset(&state, 0, sizeof state);
    state.time = to_timeval(read_clock(thread, CLOCK_REALTIME, CLOCK_READ_NS));
    return poke(thread, state_address, &state, sizeof state) ? TIME_OK : -EFAULT;
}

/* Go before 1.22 seeds the order of maps and of `select` with the cycle count. */
bool emulate_rdtsc(struct thread *thread) {
    static const uint8_t rdtsc[] = {0x0f, 0x31}, rdtscp[] = {0x0f, 0x01, 0xf9};
    struct user_regs_struct registers;
    uint8_t code[sizeof rdtscp];
    if (ptrace(PTRACE_GETREGS, thread->tid, 0, &registers)) return false;
    peek(thread, registers.rip, code, sizeof code);
    bool tells_core = memcmp(code, rdtscp, sizeof rdtscp) == 0;
    if (!tells_core && memcmp(code, rdtsc, sizeof rdtsc) != 0) return false;

    uint64_t cycles = read_clock(thread, CLOCK_MONOTONIC, RDTSC_NS);
    registers.rax = (uint32_t)cycles;
    registers.rdx = cycles >> 32;
    if (tells_core) registers.rcx = 0;
    registers.rip += tells_core ? sizeof rdtscp : sizeof rdtsc;
    thread->process->fault_handler.may_be_lost = true;
    ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
    return true;
}

static const struct handler calls[] = {
    CALL(clock_gettime, on_clock_gettime),
    NODE_CALL(clock_getres, on_clock_getres),
    CALL(gettimeofday, on_gettimeofday),
    CALL(time, on_time),
    NODE_CALL(adjtimex, on_adjtimex),
    NODE_CALL(clock_adjtime, on_adjtimex),
    END_OF_CALLS,
};

const struct family clock_family = {.calls = calls};
