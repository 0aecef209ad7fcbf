/* A family of system calls: its handlers, and its hooks. This header includes all that a family may use.
 *
 * Each family has a file in this folder, and a row in families.c. To emulate another system call:
 *
 * 1. Write a test in tests/cluster/stepper: a small program that makes the call and prints the result. Pass it to
 *    `assert_conforms`, which requires the same output on plain Linux and under the stepper.
 * 2. Add a handler to its family's table with `CALL`, or with `NODE_CALL` if only real servers need it. Name the call's
 *    arguments in one place. If it has flags or forms that you don't emulate, end the run with `refuse_call` for those.
 * 3. Remove the call from unemulated.c, which lists the calls that end a run or return ENOSYS, or from `PASSED` in
 *    test_call_table.py, which lists those that go to the kernel.
 * 4. Run `make setup` and the test. Run the test again with SPLITBRAIN_SANITIZE=1, which adds ASan and UBSan.
 *
 * With SPLITBRAIN_TRACE_CALLS=1, the stepper prints each trapped call of a real server on standard error. If two runs
 * with the same seed differ, compare these traces. */
#pragma once

#include "buffer.h"
#include "caller.h"
#include "clock.h"
#include "descriptors.h"
#include "io_arguments.h"
#include "linux.h"
#include "options.h"
#include "random.h"
#include "threads.h"
#include "tracee.h"

/* A handler returns the call's result, a negative errno, or one of these. */
#define NEXT LONG_MIN         /* the next family that lists the call handles it, and after the last one the kernel */
#define KERNEL (LONG_MIN + 1) /* the kernel executes it, and must not block */
#define PARKED (LONG_MIN + 2) /* see `park` */
#define INTERRUPTED (-512L)   /* after BY_SIGNAL: EINTR, or a restart if the signal's handler has SA_RESTART */
#define RESTARTED (-513L)     /* after BY_SIGNAL: a restart in any case */

struct handler {
    long (*handle)(struct thread *thread);
    int number;
    bool is_for_nodes; /* a program does not stop for it */
};

/* A frequent form of a call that no family needs to see. It goes to the kernel without a stop. */
struct exemption {
    int number;
    struct condition {
        uint32_t argument, mask, value; /* all zeros always holds */
        bool is_negated;
    } conditions[2];
};

// clang-format off
#define ARGUMENT_IS(index, value) {index, UINT32_MAX, value, false}
#define ARGUMENT_IS_NOT(index, value) {index, UINT32_MAX, value, true}
#define ARGUMENT_LACKS(index, flag) {index, flag, 0, false}
#define CALL(name, handle) {handle, SYS_##name, false}
#define NODE_CALL(name, handle) {handle, SYS_##name, true}
#define END_OF_CALLS {0}
// clang-format on

/* Each member is optional. */
struct family {
    const struct handler *calls;
    const struct exemption *exemptions; /* they end with zeros */
    bool is_for_nodes;                  /* a program gets neither its calls nor its hooks */
    bool is_for_strict_files;           /* nor does a node without that option, since each stop changes a run */

    void (*start)(void);                         /* before the first process, in the node's namespaces */
    void (*on_frame)(const struct frame *frame); /* gets the frames of all families */

    /* When all threads wait, all families `exchange` bytes with the processes. Then each may wake a thread, until one
     * returns true. If none does, the clock advances to the first timeout or `due_ns`. */
    void (*exchange)(void);
    bool (*wake_one)(void);
    int64_t (*due_ns)(void); /* on the monotonic clock, or NEVER */
    void (*on_due)(void);
    void (*before_poll)(void); /* one that does not wait, so none of the hooks above comes first */

    void (*on_birth)(struct thread *parent, struct thread *child); /* of a thread or a process */
    void (*on_exec)(struct thread *thread);
    int (*on_signal)(struct thread *thread, int number);  /* before its delivery; returns it, or 0 to discard it */
    void (*on_exit)(struct process *process, int status); /* its threads are gone, and its files closed */
    void (*after_exits)(void);                            /* a thread has ended, or all threads of a process */
    void (*on_kill_all)(void);                            /* after a crash has ended all processes, without `on_exit` */
};

/* The families in use, in the order in which they get a call. It ends with NULL. */
extern const struct family *families[];

void select_families(void);

#define CALL_HOOKS(hook, ...)                                                                                          \
    for (const struct family **each = families; *each; each++)                                                         \
        if ((*each)->hook) (*each)->hook(__VA_ARGS__)
