#include "launch.h"

#include "clock_page.h"
#include "family.h"
#include "filter.h"
#include "scheduler.h"

#include <sys/personality.h>
#include <sys/prctl.h>

#define NOT_FOUND 127 /* as in a shell */
#define TRACE_OPTIONS                                                                                                  \
    (PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |       \
     PTRACE_O_TRACEVFORK)

/* A node's command inherits nothing from us or from the user's shell. It would keep our ends of connections open. */
static void detach(void) {
    dup2(STDOUT_FILENO, STDERR_FILENO);
    if (needs_sender() || syscall(SYS_close_range, STDERR_FILENO + 1, UINT_MAX, 0)) {
        for (int fd = getdtablesize(); fd > STDERR_FILENO; fd--)
            if (fd != SENDER_FD || !needs_sender()) close(fd);
    }
    for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
    setsid();
}

[[noreturn]] static void exit_refused(const char *facility) {
    SHARED->refused = facility;
    SHARED->error = errno;
    _exit(NOT_FOUND);
}

/* Runs in the child. It offers itself for tracing; nothing here ever attaches to a process. */
[[noreturn]] static void execute(char **command, pid_t tracer) {
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* PTRACE_O_EXITKILL is not set yet */
    if (getppid() != tracer) _exit(NOT_FOUND);
    if (options.is_node) detach();
    signal(SIGPIPE, SIG_DFL);
    personality(ADDR_NO_RANDOMIZE);    /* if it is refused, the run gets a note: see `why_addresses_vary` */
    prctl(PR_SET_TSC, PR_TSC_SIGSEGV); /* see `emulate_rdtsc` */
    if (ptrace(PTRACE_TRACEME, 0, 0, 0) || raise(SIGSTOP)) exit_refused("ptrace");
    if (!install_filter()) exit_refused("seccomp");
    execvp(command[0], command);
    perror(command[0]);
    _exit(NOT_FOUND);
}

void check_launch(void) {
    if (SHARED->refused) finish_refused(SHARED->refused, strerror(SHARED->error));
}

static void begin_tracing(pid_t child) {
    int status = first_status(child);
    check_launch();
    if (!WIFSTOPPED(status)) finish_refused("ptrace", strsignal(WTERMSIG(status)));
    struct thread *thread = add_thread(child, NULL);
    if (ptrace(PTRACE_SETOPTIONS, child, 0, (long)TRACE_OPTIONS)) finish_refused("ptrace", strerror(errno));
    char byte;
    if (!peek(thread, SCRATCH_ADDRESS, &byte, sizeof byte) || !poke(thread, SCRATCH_ADDRESS, &byte, sizeof byte))
        finish_refused("access to a child's memory", strerror(errno));
}

pid_t launch(char **command, char **environment, int input, int output) {
    pid_t tracer = getpid();
    pid_t child = must(fork(), "starting a process");
    if (child == 0) {
        dup2(input, STDIN_FILENO);
        dup2(output, STDOUT_FILENO);
        environ = environment;
        execute(command, tracer);
    }
    close(input);
    close(output);
    begin_tracing(child);
    return child;
}
