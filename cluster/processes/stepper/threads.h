/* The traced processes and threads. One thread runs at a time; each other one is ready or parked. */
#pragma once

#include "linux.h"

/* What a process has set for SIGSEGV; see signals/fault_handler.c. */
struct fault_handler {
    struct {
        uint64_t function, flags, restorer, mask;
    } action;              /* as the kernel takes it */
    uint64_t call_address; /* after the instruction that has set it */
    bool may_be_lost;      /* we have emulated an instruction since */
};

struct process {
    pid_t pid;
    pid_t parent;         /* 0 if we have started it, or adopted it */
    int pidfd;            /* -1 until it is needed */
    int thread_count;     /* with the dead ones that are not freed yet */
    int64_t cpu_ns;       /* its CPU-time clock */
    int64_t free_reads;   /* of the clock, left in this step */
    int64_t stopped_ns;   /* when it was last stopped */
    bool has_had_threads; /* besides its first */
    bool is_stopped;      /* none of its threads runs meanwhile */
    bool expects_kill;    /* we have sent it SIGKILL, or it has asked for that at its parent's death */
    bool is_in_image;     /* its root is the node's image; see roots.h */
    struct fault_handler fault_handler;
};

enum state { READY, INTERRUPTIBLE, UNINTERRUPTIBLE };
enum wake_reason { NOT_WOKEN, BY_EVENT, BY_TIMEOUT, BY_SIGNAL };

/* What SIGSTOP does to a wait. One that it ends has its handler called at once, with BY_SIGNAL. */
enum stop_effect { KEEPS_DEADLINE, KEEPS_TIME_LEFT, ENDS_WAIT };

/* What a handler keeps while its thread is parked. Each handler of each call begins with zeros. */
struct wait_state {
    enum wake_reason woken_by;
    enum stop_effect stop_effect;
    int64_t until_ns;        /* as last given to `park` */
    bool is_on_wall_clock;   /* so `until_ns` moves when that clock jumps */
    const void *channel;     /* for `wake_all`: any address that stands for what it waits for */
    uint64_t mask_address;   /* of the signal mask that the call waits with, as in ppoll */
    uint64_t wanted_signals; /* those that end the wait though they are blocked, as in sigtimedwait */
    size_t progress;         /* for the handler, as for the bytes that it has written */
    long submitted;          /* requests of io_submit */
    struct futex_key {
        uint64_t device, owner, offset; /* a file's inode and an offset, or a process and an address */
    } futex;
    uint32_t futex_word;
};

struct thread {
    struct thread *next; /* in the order of birth */
    pid_t tid;
    struct process *process;
    enum state state;
    int64_t turn; /* grows whenever it parks or wakes */

    int call;         /* the number of its last trapped call */
    unsigned repeats; /* of that call, without another in between */
    uint64_t arguments[6];
    struct wait_state wait;

    int64_t getrandom_ns;         /* when it last called getrandom */
    int64_t timer_slack_ns;       /* set with prctl, or inherited; 0: Linux's default */
    bool may_have_signal;         /* false if it has no pending one */
    int64_t signals_checked_turn; /* the turn whose wait they are known not to end */

    /* The rest is not for families. */
    const struct handler *const *handler; /* of the call that has no result yet, or NULL */
    struct user_regs_struct registers;    /* at that call */
    bool has_left_call;                   /* it is stopped after the call, not before it */
    bool is_dead;
    struct thread *next_dead;
    int signal;          /* to deliver when it continues */
    int empty_polls;     /* since it last waited */
    int spins;           /* how often in a row we have found it spinning */
    bool is_interrupted; /* a SIGSTOP of ours is pending; see spins.h */
    struct copy *copies;
    int copy_count;
};

extern struct thread *threads;

#define FOR_EACH_THREAD(name) for (struct thread *name = threads; name; name = name->next) // NOLINT(*-parentheses)

struct thread *find_thread(pid_t tid); /* or NULL */
struct process *find_process(pid_t pid);

/* A handler waits with `return park(...)`. It is called again, with `wait.woken_by` set, after `wake`, when a watched
 * file is ready, at the deadline, or for a signal. It may then park again, usually until `wait.until_ns`. */
long park(struct thread *thread, int64_t until_ns);
long park_uninterruptibly(struct thread *thread, int64_t until_ns);

void wake(struct thread *thread, enum wake_reason reason);
void wake_all(const void *channel);

/* Call this after sending SIGKILL to a process, which would otherwise die at its own pace. It removes threads from the
 * list, but their memory lasts until the running handler or hook has returned. */
void reap_process(pid_t pid);
void kill_process(struct process *process); /* sends SIGKILL, and reaps it */

/* For the scheduler. Without a process, the thread is the first of a new one. */
struct thread *add_thread(pid_t tid, struct process *process);
void remove_thread(struct thread *thread);
void free_dead_threads(void);
