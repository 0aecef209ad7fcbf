/* The program's threads: their queue, their memory, and the files that they wait for. */

#define MOST_THREADS 4096
#define MOST_FILES 64

enum state { READY, FUTEX, SLEEP, FILES, CHILD, VFORK }; /* what a thread waits for */
struct thread {
    pid_t tid, pid, parent; /* `parent` is set only in the first thread of a child process */
    enum state state;
    int64_t turn;     /* threads of one state are served in this order */
    int64_t until_ns; /* when its wait times out */
    int signal;       /* to deliver when it continues */
    int empty_polls;  /* since it last waited */
    uint32_t futex_value, futex_bits;
    int file_count;
    struct pollfd files[MOST_FILES]; /* our copies of its descriptors */
    struct user_regs_struct regs;    /* at its last trapped call; the arguments are rdi, rsi, rdx, r10, r8, r9 */
};

static struct thread *threads[MOST_THREADS];
static int thread_count;
static int64_t turns;
static uint64_t random_state;

/* Memory that can't be read gives zeros. */
static void peek(struct thread *t, uint64_t address, void *to, size_t length) {
    struct iovec ours = {to, length}, theirs = {(void *)address, length};
    if (process_vm_readv(t->tid, &ours, 1, &theirs, 1, 0) != (ssize_t)length) memset(to, 0, length);
}

static bool poke(struct thread *t, uint64_t address, const void *from, size_t length) {
    struct iovec ours = {(void *)from, length}, theirs = {(void *)address, length};
    return address && process_vm_writev(t->tid, &ours, 1, &theirs, 1, 0) == (ssize_t)length;
}

/* Writes bytes from SplitMix64, and returns what getrandom would. */
static long poke_random(struct thread *t, uint64_t address, size_t length) {
    uint64_t words[512];
    if (length > MOST_BYTES) length = MOST_BYTES;
    for (size_t done = 0; done < length; done += sizeof words) {
        size_t part = MIN(length - done, sizeof words);
        for (size_t i = 0; i * 8 < part; i++) {
            uint64_t z = random_state += 0x9e3779b97f4a7c15;
            z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
            z = (z ^ z >> 27) * 0x94d049bb133111eb;
            words[i] = z ^ z >> 31;
        }
        if (!poke(t, address + done, words, part)) return -EFAULT;
    }
    return length;
}

/* Makes its trapped call return `result` without entering the kernel. */
static void set_result(struct thread *t, long result) {
    struct user_regs_struct regs = t->regs;
    regs.orig_rax = -1, regs.rax = result;
    ptrace(PTRACE_SETREGS, t->tid, 0, &regs);
}

static void unwatch(struct thread *t) {
    while (t->file_count) close(t->files[--t->file_count].fd);
}

/* A tick interrupts this poll only if no file is ready. */
static bool has_ready_file(struct thread *t) { return poll(t->files, t->file_count, 0) > 0; }

static void park(struct thread *t, enum state state, int64_t until_ns) {
    t->state = state, t->until_ns = until_ns, t->turn = ++turns;
}

static void wake(struct thread *t) {
    unwatch(t);
    park(t, READY, NEVER);
}

/* The thread that has been in a state longest. With `waker`, only those that its futex call wakes count. */
static struct thread *first_in(enum state state, struct thread *waker) {
    struct thread *first = NULL;
    for (int i = 0; i < thread_count; i++) {
        struct thread *t = threads[i];
        if (t->state != state || (first && first->turn < t->turn)) continue;
        if (!waker || (t->pid == waker->pid && t->regs.rdi == waker->regs.rdi && t->futex_bits & waker->futex_bits))
            first = t;
    }
    return first;
}

static int index_of(pid_t tid) {
    for (int i = 0; i < thread_count; i++)
        if (threads[i]->tid == tid) return i;
    return -1;
}

static void add_thread(pid_t tid) {
    struct thread *t = thread_count < MOST_THREADS ? calloc(1, sizeof *t) : NULL;
    if (!t) {
        kill(tid, SIGKILL);
        finish(CANNOT_STEP, "it has more than %d threads", thread_count);
    }
    threads[thread_count++] = t;
    t->tid = t->pid = tid;
    wake(t);
}
