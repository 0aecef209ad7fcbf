/* Starting the program, and preparing each image that it executes. */

#define OUTPUT_PIPE_BYTES (1 << 18)
#define CODE_SEGMENT_64 0x33
#define SYSCALL_INSTRUCTION 0x050f

static pid_t program; /* its first process */

static int wait_for(pid_t tid) {
    int status = 0;
    while (waitpid(tid, &status, __WALL) < 0 && errno == EINTR) exit_if_orphaned();
    return status;
}

static int install_filter(void) {
    enum { COUNT = sizeof TRAPPED / sizeof *TRAPPED };
    struct sock_filter filter[COUNT + 3] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr))};
    for (int i = 0; i < COUNT; i++)
        filter[i + 1] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TRAPPED[i], COUNT - i, 0);
    filter[COUNT + 1] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    filter[COUNT + 2] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE);
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){COUNT + 3, filter});
}

/* Runs in the child. It offers itself for tracing; nothing here ever attaches to a process. */
static _Noreturn void execute(char **command, pid_t tracer) {
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* PTRACE_O_EXITKILL is not set yet */
    if (getppid() != tracer) _exit(127);
    signal(SIGPIPE, SIG_DFL);
    personality(ADDR_NO_RANDOMIZE); /* if it is refused, the run gets a note: see `why_addresses_vary` */
    prctl(PR_SET_TSC, PR_TSC_SIGSEGV); /* see `emulate_rdtsc` */
    if (ptrace(PTRACE_TRACEME, 0, 0, 0) || raise(SIGSTOP)) shared->refused = "ptrace";
    else if (install_filter()) shared->refused = "seccomp";
    else execvp(command[0], command), perror(command[0]);
    shared->error = errno;
    _exit(127);
}

static _Noreturn void report_exit(int status) {
    if (shared->refused) finish(CANNOT_STEP, REFUSED, shared->refused, strerror(shared->error));
    if (WIFEXITED(status)) finish(ENDED, "exited with status %d", WEXITSTATUS(status));
    finish(ENDED, "was killed by signal %d", WTERMSIG(status));
}

static void launch(char **command) {
    int in[2], out[2];
    pid_t tracer = getpid();
    if (pipe2(in, O_CLOEXEC) || pipe2(out, O_CLOEXEC) || (program = fork()) < 0)
        finish(CANNOT_STEP, "no process can be started: %s", strerror(errno));
    if (!program) dup2(in[0], STDIN_FILENO), dup2(out[1], STDOUT_FILENO), execute(command, tracer);
    close(in[0]), close(out[1]);
    input_pipe = in[1], output_pipe = out[0];
    fcntl(input_pipe, F_SETFL, O_NONBLOCK), fcntl(output_pipe, F_SETFL, O_NONBLOCK);
    fcntl(output_pipe, F_SETPIPE_SZ, OUTPUT_PIPE_BYTES);
    int status = wait_for(program);
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS) finish(CANNOT_STEP, REFUSED, "ptrace", strsignal(SIGSYS));
    if (!WIFSTOPPED(status)) report_exit(status);
    add_thread(program);
    long options = PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE |
                   PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK;
    if (ptrace(PTRACE_SETOPTIONS, program, 0, options)) finish(CANNOT_STEP, REFUSED, "ptrace", strerror(errno));
    int probe = 0;
    struct iovec both = {&probe, sizeof probe}; /* the child is still a copy of this process */
    if (process_vm_readv(program, &both, 1, &both, 1, 0) < 0 || process_vm_writev(program, &both, 1, &both, 1, 0) < 0)
        finish(CANNOT_STEP, REFUSED, "access to a child's memory", strerror(errno));
}

static void resume_briefly(struct thread *t, int how) {
    ptrace(how, t->tid, 0, 0);
    if (!WIFSTOPPED(wait_for(t->tid))) {
        t->pid = 0; /* it is reaped, so its id is no longer ours to signal */
        finish(CANNOT_STEP, "it was killed while it started");
    }
}

/* Makes a new image call mmap before its first instruction. That fails if its parent has closed PAGE_FD. */
static bool map_clock_page(struct thread *t) {
    resume_briefly(t, PTRACE_SYSCALL);
    ptrace(PTRACE_GETREGS, t->tid, 0, &t->regs);
    if (t->regs.cs != CODE_SEGMENT_64) finish(CANNOT_STEP, "it is not a 64-bit program");
    struct user_regs_struct r = t->regs;
    long code = ptrace(PTRACE_PEEKTEXT, t->tid, r.rip, 0);
    r.rax = SYS_mmap, r.rdi = PAGE, r.rsi = PAGE_BYTES, r.rdx = PROT_READ | PROT_WRITE | PROT_EXEC;
    r.r10 = MAP_SHARED | MAP_FIXED_NOREPLACE, r.r8 = PAGE_FD, r.r9 = 0;
    if (ptrace(PTRACE_POKETEXT, t->tid, r.rip, (long)SYSCALL_INSTRUCTION)) return false;
    ptrace(PTRACE_SETREGS, t->tid, 0, &r);
    resume_briefly(t, PTRACE_SINGLESTEP);
    ptrace(PTRACE_GETREGS, t->tid, 0, &r);
    ptrace(PTRACE_POKETEXT, t->tid, t->regs.rip, code);
    ptrace(PTRACE_SETREGS, t->tid, 0, &t->regs);
    return r.rax == PAGE;
}

/* Edits the auxiliary vector: replaces the vDSO, or else hides it, and seeds AT_RANDOM. */
static void prepare_image(struct thread *t) {
    uint64_t entry[2], vdso[2] = {map_clock_page(t) ? AT_SYSINFO_EHDR : AT_IGNORE, PAGE};
    uint64_t address = t->regs.rsp + 8;
    for (int nulls = 0; nulls < 2; address += 8) { /* the arguments and the environment each end with NULL */
        peek(t, address, entry, 8);
        nulls += !entry[0];
    }
    for (; peek(t, address, entry, sizeof entry), entry[0] != AT_NULL; address += sizeof entry) {
        if (entry[0] == AT_SYSINFO_EHDR) poke(t, address, vdso, sizeof vdso);
        if (entry[0] == AT_RANDOM) poke_random(t, entry[1], 16);
    }
}
