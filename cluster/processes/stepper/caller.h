/* The requests on standard input, and the responses on standard output. */
#pragma once

#include "buffer.h"

#define MOST_BYTES (64 << 20) /* of one step's output, and of the input that a process has yet to read */
#define CHUNK_BYTES 65536

/* All but the first and the last come with a text in place of the output. */
enum outcome { WAITS, ENDED, CANNOT_STEP, WRITES_OUTSIDE, EXCEEDS_DISK, MAY_HALT };

/* In place of a request's length: all processes are stopped from its time until the next step. It gets no response. */
#define PAUSE_REQUEST (-2)

struct request {
    int64_t monotonic_ns, wall_ns, length;
};

struct response {
    int64_t wake_ns, outcome, length;
};

/* A node's input and output consist of frames. Kinds from 0 are for commands, from 32 for sockets, from 64 for files.
 */
struct frame {
    uint64_t key;
    uint32_t kind, length;
    const char *bytes; /* not aligned; in a request or response, the bytes stand in place of this pointer */
};

extern struct request request;
extern int64_t paused_since_ns; /* if a pause ends with this request, and else NEVER */
extern struct buffer step_input, step_output;

void connect_to_caller(void);
void exit_if_orphaned(void);
void read_request(void);
void respond(int64_t wake_ns);

/* Responds with the output so far, in the middle of a step. Returns the caller's answer, which is one byte. */
bool ask_to_halt(void);

/* Returns false at the end of the input. The frame's bytes last until the next request. */
bool take_frame(struct frame *frame);
void emit_frame(uint32_t kind, uint64_t key, const void *bytes, size_t length);

/* Kills all processes, and gives this and every later request the same response. With CANNOT_STEP the text continues
 * "n1 can't run in virtual time: ", and the caller adds the remedy `clock: real`. */
[[noreturn]] void finish(enum outcome outcome, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Finishes because this machine forbids a facility. */
[[noreturn]] void finish_refused(const char *facility, const char *reason);

/* Finishes because a limit of the user's shell is reached. `option` is that of `ulimit`. */
[[noreturn]] void finish_at_limit(const char *option);

/* Returns the result of a call of our own, or finishes with errno if it is negative. */
long must(long result, const char *what);
