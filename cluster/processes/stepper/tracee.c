#include "family.h"

#include "clock_page.h"
#include "dispatch.h"
#include "scheduler.h"

#define RED_ZONE_BYTES 128 /* below the stack pointer, which a function may use */
#define NO_CALL (-1)

bool peek(struct thread *thread, uint64_t address, void *to, size_t length) {
    struct iovec ours = {to, length}, theirs = {(void *)address, length};
    if (process_vm_readv(thread->tid, &ours, 1, &theirs, 1, 0) == (ssize_t)length) return true;
    memset(to, 0, length);
    return false;
}

bool poke(struct thread *thread, uint64_t address, const void *from, size_t length) {
    struct iovec ours = {(void *)from, length}, theirs = {(void *)address, length};
    return address && process_vm_writev(thread->tid, &ours, 1, &theirs, 1, 0) == (ssize_t)length;
}

bool peek_string(struct thread *thread, uint64_t address, char *to, size_t size) {
    for (size_t done = 0; done < size;) {
        size_t part = MIN(size - done, PAGE_SIZE - (address + done) % PAGE_SIZE); /* the next page may be unmapped */
        if (!peek(thread, address + done, to + done, part)) return false;
        if (memchr(to + done, 0, part)) return true;
        done += part;
    }
    to[size - 1] = 0;
    return false;
}

uint64_t poke_scratch(struct thread *thread, const void *from, size_t length) {
    /* The stack is the second choice, because that of a goroutine may have little room. */
    uint64_t below_stack = (thread->registers.rsp - RED_ZONE_BYTES - length) & -sizeof(max_align_t);
    if (length > SCRATCH_BYTES) abort();
    if (poke(thread, SCRATCH_ADDRESS, from, length)) return SCRATCH_ADDRESS;
    return poke(thread, below_stack, from, length) ? below_stack : 0;
}

FILE *open_proc(pid_t tid, const char *name) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "/proc/%d/%s", tid, name);
    FILE *file = fopen(path, "re");
    if (!file && errno == EMFILE) finish_at_limit("-n");
    return file;
}

void read_proc(pid_t tid, const char *name, char *text, size_t size) {
    FILE *file = open_proc(tid, name);
    ssize_t length = file ? read(fileno(file), text, size - 1) : 0;
    text[MAX(length, 0)] = 0;
    if (file) fclose(file);
}

long read_proc_number(pid_t tid, const char *name, const char *label) {
    char text[LINE_MAX];
    read_proc(tid, name, text, sizeof text);
    const char *line = strstr(text, label);
    return line ? strtol(line + strlen(label), NULL, 10) : 0;
}

const char *program_name(struct thread *thread) {
    static char name[32];
    read_proc(thread->process->pid, "comm", name, sizeof name);
    name[strcspn(name, "\n")] = 0;
    return name;
}

[[noreturn]] void refuse_call(struct thread *thread, const char *detail) {
    finish(CANNOT_STEP, "`%s` calls %s%s%s, which is not emulated", program_name(thread), call_name(thread->call),
           detail ? " with " : "", detail ? detail : "");
}

bool read_call(struct thread *thread) {
    struct user_regs_struct *from = &thread->registers;
    if (ptrace(PTRACE_GETREGS, thread->tid, 0, from)) return false;
    uint64_t arguments[] = {from->rdi, from->rsi, from->rdx, from->r10, from->r8, from->r9};
    memcpy(thread->arguments, arguments, sizeof arguments);
    thread->repeats = thread->call == (int)from->orig_rax ? thread->repeats + 1 : 0;
    thread->call = from->orig_rax;
    thread->has_left_call = false;
    return true;
}

void postpone_call(struct thread *thread) {
    struct user_regs_struct registers;
    if (ptrace(PTRACE_GETREGS, thread->tid, 0, &registers)) return;
    registers.rax = registers.orig_rax;
    registers.orig_rax = NO_CALL;
    registers.rip -= SYSCALL_BYTES;
    ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
}

void feign_call(struct thread *thread, const struct user_regs_struct *registers, uint64_t end_address) {
    thread->call = SYS_sched_yield; /* any trapped one will do */
    thread->has_left_call = true;
    thread->registers = *registers;
    thread->registers.rip = end_address;
}

static void write_call(struct thread *thread, int number, const uint64_t arguments[6]) {
    struct user_regs_struct registers = thread->registers;
    registers.orig_rax = number;
    registers.rdi = arguments[0];
    registers.rsi = arguments[1];
    registers.rdx = arguments[2];
    registers.r10 = arguments[3];
    registers.r8 = arguments[4];
    registers.r9 = arguments[5];
    ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
}

static void run_to_trap(struct thread *thread, int how) {
    for (long signal = 0; !thread->is_dead && signal != SIGTRAP;) {
        ptrace(how, thread->tid, 0, signal); /* it may get SIGSTOP, which can't be blocked */
        signal = WSTOPSIG(next_status(thread));
        if (signal == SIGSTOP && thread->is_interrupted) { /* ours has come during an exec */
            thread->is_interrupted = false;
            signal = 0;
        }
    }
}

/* Stops a thread before its trapped call again. No signal handler may run on the way. */
static void reenter_call(struct thread *thread) {
    struct user_regs_struct registers = thread->registers;
    uint64_t blocked = 0, all = UINT64_MAX;
    registers.rax = thread->call;
    registers.rip -= SYSCALL_BYTES;
    ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
    ptrace(PTRACE_GETSIGMASK, thread->tid, sizeof blocked, &blocked);
    ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof all, &all);
    run_to_trap(thread, PTRACE_CONT);
    ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof blocked, &blocked);
    thread->has_left_call = false;
}

long leave_call(struct thread *thread) {
    run_to_trap(thread, PTRACE_SYSCALL);
    thread->has_left_call = true;
    if (thread->is_dead) return -ESRCH;
    return ptrace(PTRACE_PEEKUSER, thread->tid, offsetof(struct user_regs_struct, rax), 0);
}

long make_call(struct thread *thread, int number, const uint64_t arguments[6]) {
    if (thread->has_left_call) reenter_call(thread);
    write_call(thread, number, arguments);
    return leave_call(thread);
}

long execute_call(struct thread *thread) {
    if (thread->has_left_call) reenter_call(thread);
    return leave_call(thread);
}

void set_result(struct thread *thread, long result) {
    if (result == KERNEL) {
        if (thread->has_left_call) reenter_call(thread);
        return;
    }
    /* The kernel restarts a call by its number, which a skipped call has lost. */
    if ((result == INTERRUPTED || result == RESTARTED) && !thread->has_left_call) MAKE_CALL(thread, getpid, 0);
    struct user_regs_struct registers = thread->registers;
    if (!thread->has_left_call) registers.orig_rax = NO_CALL;
    registers.rax = result;
    ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
}
