/* The requests on standard input, the responses on standard output, and the program's own two pipes. */

#define MOST_BYTES (64 << 20) /* of one step's output, and of the input that the program has yet to read */
#define CHUNK_BYTES 65536
#define BUSY_TICK_US 10000
#define IDLE_TICK_US 250000

enum outcome { WAITS, ENDED, CANNOT_STEP }; /* the last two come with a text in place of the output */
struct request { int64_t monotonic_ns, wall_ns, length; };
struct response { int64_t wake_ns, outcome, length; };
struct buffer { char *bytes; size_t start, end, capacity; };

static struct request request;
static struct buffer input, output;
static int input_pipe = -1, output_pipe = -1;
static pid_t caller;

static _Noreturn __attribute__((format(printf, 2, 3))) void finish(enum outcome outcome, const char *format, ...);

/* Makes SIGALRM interrupt every blocking call at this interval. */
static void tick_every(int interval_us) {
    static int current_us;
    if (interval_us != current_us)
        setitimer(ITIMER_REAL, &(struct itimerval){{0, interval_us}, {0, interval_us}}, NULL);
    current_us = interval_us;
}

/* Another process may have inherited the caller's end of a pipe, so the end of input is not enough. PR_SET_PDEATHSIG
 * would fire when the caller's thread ends, though its process lives. */
static void exit_if_orphaned(void) {
    if (getppid() != caller) exit(0);
}

/* Reads from the caller or writes to it, until all bytes have moved. */
static void transfer(int fd, void *bytes, size_t length) {
    for (char *next = bytes; length;) {
        ssize_t moved = fd == STDIN_FILENO ? read(fd, next, length) : write(fd, next, length);
        if (moved > 0) next += moved, length -= moved;
        else if (moved < 0 && errno == EINTR) exit_if_orphaned(), tick_every(IDLE_TICK_US);
        else exit(0);
    }
}

/* Returns room for `length` more bytes at the buffer's end. */
static char *reserve(struct buffer *buffer, size_t length) {
    if (buffer->end + length >= buffer->capacity) {
        if (buffer->start) memmove(buffer->bytes, buffer->bytes + buffer->start, buffer->end - buffer->start);
        buffer->end -= buffer->start, buffer->start = 0;
        buffer->capacity = 2 * (buffer->end + length) + 1;
        if (!(buffer->bytes = realloc(buffer->bytes, buffer->capacity))) abort();
    }
    return buffer->bytes + buffer->end;
}

static void read_request(void) {
    transfer(STDIN_FILENO, &request, sizeof request);
    if (request.length < 0) exit(0);
    if (request.length > INT32_MAX) exit(2);
    transfer(STDIN_FILENO, reserve(&input, request.length), request.length);
    input.end += request.length;
}

static void respond(int64_t wake_ns, enum outcome outcome, char *bytes, size_t length) {
    struct response header = {wake_ns, outcome, length};
    struct iovec parts[] = {{&header, sizeof header}, {bytes, length}};
    /* A pipe takes a short response whole or not at all. One write wakes the caller once. */
    if (sizeof header + length <= PIPE_BUF && writev(STDOUT_FILENO, parts, 2) > 0) return;
    transfer(STDOUT_FILENO, &header, sizeof header);
    transfer(STDOUT_FILENO, bytes, length);
}

/* Call this only while all threads wait, or the run would depend on the real clock. */
static void write_input(void) {
    if (input.start == input.end) return;
    ssize_t written = write(input_pipe, input.bytes + input.start, input.end - input.start);
    if (written > 0) input.start += written;
    if (input.start == input.end || (written < 0 && errno == EPIPE)) input.start = input.end = 0;
    if (input.end - input.start > MOST_BYTES) finish(CANNOT_STEP, "it has more than 64 MiB of unread input");
}

/* Returns whether the program has printed anything. */
static bool read_output(void) {
    size_t before = output.end;
    for (ssize_t got = CHUNK_BYTES; got == CHUNK_BYTES && output.end <= MOST_BYTES;)
        if ((got = read(output_pipe, reserve(&output, CHUNK_BYTES), CHUNK_BYTES)) > 0) output.end += got;
    if (output.end > MOST_BYTES) finish(CANNOT_STEP, "it prints more than 64 MiB without waiting");
    return output.end > before;
}
