#include "dispatch.h"

#include "family.h"
#include "roots.h"

#define MOST_HANDLERS 15 /* of one call */

static const struct handler *handlers[LAST_KNOWN_CALL + 1][MOST_HANDLERS + 1]; /* each row ends with NULL */

static void add_handler(const struct handler *handler) {
    if (handler->number > LAST_KNOWN_CALL) abort();
    const struct handler **row = handlers[handler->number];
    int count = 0;
    while (row[count]) count++;
    if (count == MOST_HANDLERS) abort();
    row[count] = handler;
}

void index_handlers(void) {
    for (const struct family **family = families; *family; family++)
        for (const struct handler *handler = (*family)->calls; handler && handler->handle; handler++)
            if (options.is_node || !handler->is_for_nodes) add_handler(handler);
}

bool is_trapped(int number) { return number >= 0 && number <= LAST_KNOWN_CALL && handlers[number][0]; }

void begin_call(struct thread *thread) {
    if (!read_call(thread) || !is_trapped(thread->call)) return; /* it was killed, or has a filter of its own */
    thread->handler = handlers[thread->call];
    thread->wait = (struct wait_state){0};
    continue_call(thread);
}

static long call_handlers(struct thread *thread) {
    for (; *thread->handler; thread->handler++) {
        long result = (*thread->handler)->handle(thread);
        if (result != NEXT) return result;
        thread->wait = (struct wait_state){0};
    }
    return KERNEL;
}

static void trace(struct thread *thread, long result) {
    char outcome[32] = "waits";
    const uint64_t *arguments = thread->arguments;
    if (result != PARKED) snprintf(outcome, sizeof outcome, "= %ld", result);
    fprintf(stderr, "%s %ld %s[%d] %s(%#lx, %#lx, %#lx, %#lx) %s\n", options.is_node ? options.host_name : "-",
            now_ns(), program_name(thread), thread->tid, call_name(thread->call), arguments[0], arguments[1],
            arguments[2], arguments[3], result == KERNEL ? "goes to the kernel" : outcome);
}

void continue_call(struct thread *thread) {
    use_root_of(thread->process);
    long result = call_handlers(thread);
    /* A stop has ended its wait. By SIGCONT, another process may have taken what is ready now. */
    if (result == KERNEL && thread->process->is_stopped) result = execute_call(thread);
    if (options.traces) trace(thread, result);
    if (result == PARKED) return;
    thread->handler = NULL;
    close_copies(thread);
    if (!thread->is_dead) set_result(thread, result);
}
