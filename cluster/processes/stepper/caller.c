#include "caller.h"

#include "clock.h"
#include "options.h"
#include "scheduler.h"
#include "watchdog.h"

#include <stdarg.h>

#define FRAME_HEADER_BYTES offsetof(struct frame, bytes)

struct request request;
int64_t paused_since_ns;
struct buffer step_input, step_output;
static pid_t caller;

void connect_to_caller(void) {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL); /* the caller's thread may have blocked signals */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGCHLD, SIG_DFL);
    caller = getppid();
    start_ticks();
}

/* Another process may have inherited the caller's end of a pipe, so the end of input is not enough. PR_SET_PDEATHSIG
 * would fire when the caller's thread ends, though its process lives. */
void exit_if_orphaned(void) {
    if (getppid() != caller) exit(0);
}

/* Reads from the caller or writes to it, until all bytes have moved. */
static void transfer(int fd, void *bytes, size_t length) {
    for (char *next = bytes; length;) {
        ssize_t moved = fd == STDIN_FILENO ? read(fd, next, length) : write(fd, next, length);
        if (moved < 0 && errno == EINTR) {
            on_idle_tick();
            continue;
        }
        if (moved <= 0) exit(0);
        next += moved;
        length -= moved;
    }
}

void read_request(void) {
    paused_since_ns = NEVER;
    for (;;) {
        transfer(STDIN_FILENO, &request, sizeof request);
        if (request.length != PAUSE_REQUEST) break;
        paused_since_ns = MIN(paused_since_ns, request.monotonic_ns);
    }
    if (request.length < 0) exit(0);
    if (request.length > INT32_MAX) exit(2);
    transfer(STDIN_FILENO, buffer_reserve(&step_input, request.length), request.length);
    step_input.end += request.length;
}

static void write_response(int64_t wake_ns, enum outcome outcome, char *bytes, size_t length) {
    struct response header = {wake_ns, outcome, length};
    struct iovec parts[] = {{&header, sizeof header}, {bytes, length}};
    /* A pipe takes a short response whole or not at all. One write wakes the caller once. */
    if (sizeof header + length <= PIPE_BUF && writev(STDOUT_FILENO, parts, COUNT_OF(parts)) > 0) return;
    transfer(STDOUT_FILENO, &header, sizeof header);
    transfer(STDOUT_FILENO, bytes, length);
}

void respond(int64_t wake_ns) {
    write_response(wake_ns, WAITS, step_output.bytes, step_output.end);
    step_output.end = 0;
}

bool ask_to_halt(void) {
    char answer = 0;
    write_response(NEVER, MAY_HALT, step_output.bytes, step_output.end);
    step_output.end = 0;
    transfer(STDIN_FILENO, &answer, sizeof answer);
    return answer;
}

bool take_frame(struct frame *frame) {
    if (buffer_length(&step_input) < FRAME_HEADER_BYTES) return false;
    const char *header = step_input.bytes + step_input.start;
    memcpy(frame, header, FRAME_HEADER_BYTES);
    if (buffer_length(&step_input) < FRAME_HEADER_BYTES + frame->length) return false;
    frame->bytes = header + FRAME_HEADER_BYTES;
    buffer_consume(&step_input, FRAME_HEADER_BYTES + frame->length);
    return true;
}

void emit_frame(uint32_t kind, uint64_t key, const void *bytes, size_t length) {
    struct frame frame = {.key = key, .kind = kind, .length = length};
    buffer_append(&step_output, &frame, FRAME_HEADER_BYTES);
    buffer_append(&step_output, bytes, length);
    if (step_output.end > MOST_BYTES) finish(CANNOT_STEP, "it prints or sends more than 64 MiB without waiting");
}

[[noreturn]] void finish(enum outcome outcome, const char *format, ...) {
    char text[PATH_MAX];
    va_list values;
    va_start(values, format);
    vsnprintf(text, sizeof text, format, values);
    va_end(values);
    kill_all();
    /* A program's last output comes first, in a response that asks for another step at once. Much output may show the
     * caller that a step which never ends is a message storm. */
    if (!options.is_node && step_output.end > (outcome == ENDED ? 0 : CHUNK_BYTES)) {
        respond(request.monotonic_ns);
        read_request();
    }
    for (;;) {
        buffer_free(&step_input);
        write_response(NEVER, outcome, text, strlen(text));
        read_request();
    }
}

[[noreturn]] void finish_refused(const char *facility, const char *reason) {
    finish(CANNOT_STEP, "%s is not allowed here (%s); in Docker, add `--security-opt seccomp=unconfined`", facility,
           reason);
}

[[noreturn]] void finish_at_limit(const char *option) {
    finish(CANNOT_STEP, "it needs more than `ulimit %s` allows here, so raise that limit", option);
}

long must(long result, const char *what) {
    if (result < 0 && errno == EMFILE) finish_at_limit("-n");
    if (result < 0) finish(CANNOT_STEP, "%s failed: %s", what, strerror(errno));
    return result;
}
