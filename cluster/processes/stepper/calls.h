/* The trapped system calls. Each gets a result from us, or parks its thread, or goes on to the kernel. */

#define BUSY_WAIT_NS 5000000 /* a thread that keeps polling or reading the clock sleeps this long */
#define MOST_EMPTY_POLLS 64
#define MOST_SECONDS 4000000000LL /* a later deadline never comes; an earlier one fits into 63 bits of ns */
#define KEPT_EXITS 64

static const int TRAPPED[] = {
    SYS_clock_gettime, SYS_futex, SYS_read, SYS_readv, SYS_nanosleep, SYS_clock_nanosleep, SYS_gettimeofday, SYS_time,
    SYS_epoll_wait, SYS_epoll_pwait, SYS_epoll_pwait2, SYS_poll, SYS_ppoll, SYS_select, SYS_pselect6, SYS_sched_yield,
    SYS_getrandom, SYS_sched_getaffinity, SYS_wait4, SYS_waitid, SYS_io_uring_setup, SYS_timerfd_settime, SYS_alarm,
    SYS_setitimer,
};

static struct { pid_t pid, parent; } exits[KEPT_EXITS]; /* the last child processes that ended, as a ring */

/* `base_ns` plus the timespec (`unit_ns` 1) or timeval (1000) at an address. The kernel rejects an invalid one. */
static int64_t deadline(struct thread *t, uint64_t address, int64_t base_ns, int unit_ns) {
    int64_t time[2];
    if (!address) return NEVER;
    peek(t, address, time, sizeof time);
    if (time[0] < 0 || time[1] < 0 || time[1] > INT32_MAX) return base_ns;
    return time[0] > MOST_SECONDS ? NEVER : base_ns + time[0] * SECOND + time[1] * unit_ns;
}

static int64_t deadline_in_ms(int wait_ms) { return wait_ms < 0 ? NEVER : shared->now_ns + wait_ms * 1000000LL; }

static void sleep_until(struct thread *t, int64_t until_ns) {
    set_result(t, 0);
    park(t, SLEEP, until_ns);
}

static void on_clock(struct thread *t, int call) {
    shared->now_ns += CLOCK_READ_NS;
    int64_t ns = shared->now_ns + (call != SYS_clock_gettime || is_wall(t->regs.rdi) ? shared->wall_offset_ns : 0);
    int64_t time[2] = {ns / SECOND, ns % SECOND / (call == SYS_gettimeofday ? 1000 : 1)};
    poke(t, call == SYS_clock_gettime ? t->regs.rsi : t->regs.rdi, time, call == SYS_time ? 8 : 16);
    set_result(t, call == SYS_time ? time[0] : 0);
    if (shared->now_ns > shared->trap_after_ns) park(t, SLEEP, shared->now_ns + BUSY_WAIT_NS);
}

/* After a SIGSEGV: if RDTSC or RDTSCP has caused it, gives the thread the virtual time in ns as its cycle count.
 * Go before 1.22 seeds the order of maps and of `select` with it. */
static bool emulate_rdtsc(struct thread *t) {
    struct user_regs_struct *r = &t->regs;
    char code[3];
    if (ptrace(PTRACE_GETREGS, t->tid, 0, r)) return false;
    peek(t, r->rip, code, sizeof code);
    if (!memcmp(code, "\x0f\x31", 2)) r->rip += 2;
    else if (!memcmp(code, "\x0f\x01\xf9", 3)) r->rip += 3, r->rcx = 0;
    else return false;
    shared->now_ns += 10 * CLOCK_READ_NS; /* so that a loop around it needs fewer stops */
    r->rax = (uint32_t)shared->now_ns, r->rdx = shared->now_ns >> 32;
    ptrace(PTRACE_SETREGS, t->tid, 0, r);
    if (shared->now_ns > shared->trap_after_ns) park(t, SLEEP, shared->now_ns + BUSY_WAIT_NS);
    return true;
}

static void on_clock_nanosleep(struct thread *t) {
    int64_t zero_ns = is_wall(t->regs.rdi) ? -shared->wall_offset_ns : 0;
    sleep_until(t, deadline(t, t->regs.rdx, t->regs.rsi & TIMER_ABSTIME ? zero_ns : shared->now_ns, 1));
}

static void on_futex(struct thread *t) {
    struct user_regs_struct *r = &t->regs;
    int operation = r->rsi & FUTEX_CMD_MASK, woken = 0;
    t->futex_bits = operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET ? r->r9 : ~0u;
    if (operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET) {
        peek(t, r->rdi, &t->futex_value, 4);
        if (t->futex_value != (uint32_t)r->rdx) return set_result(t, -EAGAIN);
        int64_t zero_ns = r->rsi & FUTEX_CLOCK_REALTIME ? -shared->wall_offset_ns : 0;
        t->empty_polls = 0;
        return park(t, FUTEX, deadline(t, r->r10, operation == FUTEX_WAIT ? shared->now_ns : zero_ns, 1));
    }
    bool wakes_all = operation == FUTEX_REQUEUE || operation == FUTEX_CMP_REQUEUE; /* spurious wake-ups are allowed */
    if (!wakes_all && operation != FUTEX_WAKE && operation != FUTEX_WAKE_BITSET)
        finish(CANNOT_STEP, "it uses futex operation %d", operation);
    for (struct thread *waiter; (wakes_all || woken < (int)r->rdx) && (waiter = first_in(FUTEX, t)); woken++)
        set_result(waiter, 0), wake(waiter);
    set_result(t, woken);
}

/* Parks a thread, unless the kernel will answer its call at once. */
static void wait_for_files(struct thread *t, int64_t until_ns) {
    if (has_ready_file(t)) return unwatch(t);
    if (until_ns > shared->now_ns) {
        t->empty_polls = 0;
        return park(t, FILES, until_ns);
    }
    if (++t->empty_polls <= MOST_EMPTY_POLLS) return unwatch(t);
    t->empty_polls = MOST_EMPTY_POLLS - 3; /* one round of its loop may have several polls */
    park(t, FILES, shared->now_ns + BUSY_WAIT_NS);
}

static void on_read(struct thread *t, int call) {
    struct stat file;
    int copy = watch(t, t->regs.rdi, POLLIN);
    if (copy < 0) return;
    if (!has_ready_file(t)) {
        int flags = fcntl(copy, F_GETFL);
        if ((flags & O_ACCMODE) == O_WRONLY) return unwatch(t);
        if (flags & O_NONBLOCK) return wait_for_files(t, shared->now_ns);
        t->empty_polls = 0;
        return park(t, FILES, NEVER);
    }
    bool is_random = !fstat(copy, &file) && (file.st_rdev == makedev(1, 8) || file.st_rdev == makedev(1, 9));
    if (is_random && call == SYS_read) set_result(t, poke_random(t, t->regs.rsi, t->regs.rdx));
    unwatch(t);
}

static void on_poll(struct thread *t, int64_t until_ns) {
    if (t->regs.rsi > FD_SETSIZE) finish(CANNOT_STEP, "it waits for more than %d files", MOST_FILES);
    for (uint64_t i = 0; i < t->regs.rsi; i++) {
        struct pollfd file;
        peek(t, t->regs.rdi + i * sizeof file, &file, sizeof file);
        if (file.fd >= 0 && watch(t, file.fd, file.events) < 0) return unwatch(t);
    }
    wait_for_files(t, until_ns);
}

static size_t select_set_bytes(struct thread *t) { return (MIN((uint32_t)t->regs.rdi, FD_SETSIZE) + 63) / 64 * 8; }

static void on_select(struct thread *t, int64_t until_ns) {
    fd_set reads = {0}, writes = {0};
    if (t->regs.rsi) peek(t, t->regs.rsi, &reads, select_set_bytes(t));
    if (t->regs.rdx) peek(t, t->regs.rdx, &writes, select_set_bytes(t));
    for (int fd = 0; fd < MIN((int)t->regs.rdi, FD_SETSIZE); fd++) {
        short events = (FD_ISSET(fd, &reads) ? POLLIN : 0) | (FD_ISSET(fd, &writes) ? POLLOUT : 0);
        if (events && watch(t, fd, events) < 0) return unwatch(t);
    }
    wait_for_files(t, until_ns);
}

/* For a thread in wait4 or waitid: whether a child that it waits for lives, and none can be reaped. */
static bool must_wait_for_child(struct thread *t) {
    pid_t wanted = t->regs.orig_rax == SYS_wait4 ? t->regs.rdi : t->regs.rdi == P_PID ? t->regs.rsi : 0;
    for (int i = 0; i < KEPT_EXITS; i++) /* a zombie has a process group until it is reaped */
        if (exits[i].parent == t->pid && (wanted <= 0 || wanted == exits[i].pid) && getpgid(exits[i].pid) >= 0)
            return false;
    for (int i = 0; i < thread_count; i++)
        if (threads[i]->parent == t->pid && (wanted <= 0 || wanted == threads[i]->pid)) return true;
    return false;
}

/* A timer that runs on the real clock would fire at the wrong time, and make a right program look wrong. */
static void on_signal_timer(struct thread *t, int call) {
    struct itimerval timer = {.it_value.tv_sec = call == SYS_alarm ? (uint32_t)t->regs.rdi : 0};
    if (call == SYS_setitimer && (int)t->regs.rdi == ITIMER_REAL) peek(t, t->regs.rsi, &timer, sizeof timer);
    bool is_set = timer.it_value.tv_sec || timer.it_value.tv_usec;
    if (is_set) finish(CANNOT_STEP, "it uses a timer that sends SIGALRM");
}

static void on_system_call(struct thread *t) {
    struct user_regs_struct *r = &t->regs;
    if (ptrace(PTRACE_GETREGS, t->tid, 0, r)) return; /* it was killed meanwhile */
    int64_t now_ns = shared->now_ns;
    int call = r->orig_rax;
    switch (call) {
    case SYS_clock_gettime: case SYS_gettimeofday: case SYS_time: return on_clock(t, call);
    case SYS_sched_yield: return sleep_until(t, now_ns + 10 * CLOCK_READ_NS);
    case SYS_nanosleep: return sleep_until(t, deadline(t, r->rdi, now_ns, 1));
    case SYS_clock_nanosleep: return on_clock_nanosleep(t);
    case SYS_futex: return on_futex(t);
    case SYS_read: case SYS_readv: return on_read(t, call);
    case SYS_poll: return on_poll(t, deadline_in_ms(r->rdx));
    case SYS_ppoll: return on_poll(t, deadline(t, r->rdx, now_ns, 1));
    case SYS_select: return on_select(t, deadline(t, r->r8, now_ns, 1000));
    case SYS_pselect6: return on_select(t, deadline(t, r->r8, now_ns, 1));
    case SYS_epoll_wait: case SYS_epoll_pwait: case SYS_epoll_pwait2:
        if (watch(t, r->rdi, POLLIN) < 0) return;
        return wait_for_files(t, call == SYS_epoll_pwait2 ? deadline(t, r->r10, now_ns, 1) : deadline_in_ms(r->r10));
    case SYS_wait4: case SYS_waitid:
        if (!((call == SYS_wait4 ? r->rdx : r->r10) & WNOHANG) && must_wait_for_child(t)) park(t, CHILD, NEVER);
        return;
    case SYS_getrandom: return set_result(t, poke_random(t, r->rdi, r->rsi));
    case SYS_sched_getaffinity: /* it sees one core */
        return set_result(t, r->rsi >= 8 && poke(t, r->rdx, &(uint64_t){1}, 8) ? 8 : -EINVAL);
    case SYS_io_uring_setup: return set_result(t, -ENOSYS);
    case SYS_timerfd_settime: finish(CANNOT_STEP, "it uses a timerfd");
    case SYS_alarm: case SYS_setitimer: return on_signal_timer(t, call);
    }
}

/* Ends a thread's wait as the kernel would at its deadline. */
static void time_out(struct thread *t) {
    static const fd_set zeros;
    struct user_regs_struct *r = &t->regs;
    int call = r->orig_rax;
    if (call == SYS_select || call == SYS_pselect6) {
        size_t length = select_set_bytes(t);
        poke(t, r->rsi, &zeros, length), poke(t, r->rdx, &zeros, length), poke(t, r->r10, &zeros, length);
        poke(t, r->r8, &zeros, sizeof(struct timeval));
    }
    if (call == SYS_poll || call == SYS_ppoll)
        for (uint64_t i = 0; i < r->rsi; i++)
            poke(t, r->rdi + i * sizeof(struct pollfd) + offsetof(struct pollfd, revents), &zeros, sizeof(short));
    if (t->state == FUTEX) set_result(t, -ETIMEDOUT);
    if (t->state == FILES) set_result(t, call == SYS_read || call == SYS_readv ? -EAGAIN : 0);
    wake(t);
}
