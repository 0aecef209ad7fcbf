/* Noticing a step that would never end. The limits count CPU time and calls, so a busy machine doesn't reach them. */

#define MOST_SPIN_NS (2 * SECOND)  /* of CPU time between two trapped calls */
#define MOST_STEP_NS (30 * SECOND) /* of CPU time in one step */
#define MOST_STOPS 300000          /* in one step */
#define MOST_BLOCKED_TICKS 300     /* in a row, in a call that is not trapped */

static struct { int64_t stops, step_ns, spin_ns, cpu_ns; int blocked_ticks; pid_t pid; } watchdog;

static int64_t cpu_time_ns(pid_t pid) {
    clockid_t clock;
    struct timespec used = {0};
    if (!clock_getcpuclockid(pid, &clock)) clock_gettime(clock, &used);
    return used.tv_sec * SECOND + used.tv_nsec;
}

static void read_proc(pid_t tid, const char *name, char *text, size_t size) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", tid, name);
    int file = open(path, O_RDONLY);
    ssize_t length = file < 0 ? 0 : read(file, text, size - 1);
    text[MAX(length, 0)] = 0;
    if (file >= 0) close(file);
}

/* Whether a thread sleeps in the kernel or is gone. One that waits for a core or a disk is not blocked. */
static bool is_blocked(struct thread *t) {
    char text[128];
    read_proc(t->tid, "stat", text, sizeof text);
    const char *name_end = strrchr(text, ')');
    return !name_end || !strncmp(name_end, ") S", 3) || !strncmp(name_end, ") Z", 3);
}

static void count_stop(void) {
    watchdog.spin_ns = -1, watchdog.blocked_ticks = 0;
    if (++watchdog.stops > MOST_STOPS) finish(CANNOT_STEP, "it makes system calls without ever waiting");
}

/* Called at each tick while a thread runs. */
static void check_progress(struct thread *t) {
    exit_if_orphaned();
    int64_t cpu_ns = cpu_time_ns(t->pid), used_ns = watchdog.pid == t->pid ? MAX(cpu_ns - watchdog.cpu_ns, 0) : 0;
    watchdog.pid = t->pid, watchdog.cpu_ns = cpu_ns;
    watchdog.step_ns += used_ns;
    watchdog.spin_ns = watchdog.spin_ns < 0 ? 0 : watchdog.spin_ns + used_ns;
    if (watchdog.spin_ns > MOST_SPIN_NS || watchdog.step_ns > MOST_STEP_NS)
        finish(CANNOT_STEP, "a thread computes without ever waiting");
    /* Only a blocked writer gets room in its pipe: one that doesn't block would see when the tick came. */
    if (!is_blocked(t) || read_output()) watchdog.blocked_ticks = 0;
    else if (++watchdog.blocked_ticks > MOST_BLOCKED_TICKS) {
        char text[32];
        read_proc(t->tid, "syscall", text, sizeof text);
        if (!isdigit(text[0])) finish(CANNOT_STEP, "a thread waits for something that is not emulated");
        finish(CANNOT_STEP, "a thread waits in system call %d, which is not emulated", atoi(text));
    }
}
