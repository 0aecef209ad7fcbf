/* A node's commands. The key of a frame is the caller's number for one. virtual/stepper.py is the other side. */
#include "commands.h"

#include "family.h"
#include "launch.h"
#include "mounts.h"
#include "roots.h"
#include "scheduler.h"

#include <sys/epoll.h>

enum { SPAWN, CHANNEL, OUTPUT, EXITED, KILL_ALL, KILL = 6 };

/* A SPAWN frame has this, then the arguments and the variables, each of which ends with a zero byte. */
struct spawn {
    uint32_t argument_count, variable_count, has_channel, is_guarded;
};

/* Our end of a command's output or channel. It lasts as long as any process has the other end. */
struct stream {
    int fd; /* or -1 */
    uint32_t kind;
    uint64_t key;
};

struct command {
    struct command *next; /* an older one */
    uint64_t key;
    pid_t pid; /* also that of its session */
    bool has_exited, is_guarded;
    struct stream output, channel;
    struct buffer unwritten; /* for the channel */
};

static struct command *commands;
static int streams_epoll;

static void start(void) { streams_epoll = must(epoll_create1(EPOLL_CLOEXEC), "epoll_create1"); }

/* Returns the command's end. */
static int open_stream(struct stream *stream, uint32_t kind, uint64_t key) {
    int ends[2];
    must(kind == OUTPUT ? pipe(ends) : socketpair(AF_UNIX, SOCK_STREAM, 0, ends), "making a pipe");
    *stream = (struct stream){ends[0], kind, key};
    fcntl(stream->fd, F_SETFL, O_NONBLOCK);
    must(epoll_ctl(streams_epoll, EPOLL_CTL_ADD, stream->fd, &(struct epoll_event){EPOLLIN, {.ptr = stream}}),
         "epoll_ctl");
    return ends[1];
}

static void close_stream(struct stream *stream) {
    if (stream->fd >= 0) close(stream->fd);
    stream->fd = -1;
}

static void read_stream(struct stream *stream) {
    static char bytes[CHUNK_BYTES];
    for (ssize_t length = sizeof bytes; stream->fd >= 0 && length == sizeof bytes;) {
        length = read(stream->fd, bytes, sizeof bytes);
        if (length > 0) emit_frame(stream->kind, stream->key, bytes, length);
        else if (length == 0 || errno != EAGAIN) close_stream(stream);
    }
}

static void exchange(void) {
    struct epoll_event events[64];
    for (int count = COUNT_OF(events); count == COUNT_OF(events);) {
        count = epoll_wait(streams_epoll, events, COUNT_OF(events), 0);
        for (int i = 0; i < count; i++) read_stream(events[i].data.ptr);
    }
    for (struct command *command = commands; command; command = command->next)
        buffer_write(&command->unwritten, command->channel.fd);
}

/* Returns an array of the next strings, which ends with NULL. */
static char **take_strings(const char **next, size_t count) {
    char **strings = (char **)allocate((count + 1) * sizeof *strings);
    for (size_t i = 0; i < count; i++) {
        strings[i] = (char *)*next;
        *next += strlen(*next) + 1;
    }
    return strings;
}

static void spawn(const struct frame *frame) {
    struct spawn header;
    memcpy(&header, frame->bytes, sizeof header);
    const char *strings = frame->bytes + sizeof header;
    char **arguments = take_strings(&strings, header.argument_count);
    char **environment = take_strings(&strings, header.variable_count);

    struct command *command = allocate(sizeof *command);
    *command = (struct command){.next = commands, .key = frame->key, .is_guarded = header.is_guarded, .channel.fd = -1};
    commands = command;
    int input = header.has_channel ? open_stream(&command->channel, CHANNEL, frame->key) : open("/dev/null", O_RDONLY);
    int output = open_stream(&command->output, OUTPUT, frame->key);
    use_machines_root(); /* the command inherits it */
    command->pid = launch(arguments, environment, input, output);
    free((void *)arguments);
    free((void *)environment);
}

/* A daemon leaves its command's session, so it counts as the server's from the start of a guarded command. */
bool is_guarded(const struct process *process) {
    pid_t session = getsid(process->pid);
    bool has_server = false;
    for (struct command *command = commands; command; command = command->next) {
        if (command->pid == session && !command->has_exited) return command->is_guarded;
        has_server |= command->is_guarded;
    }
    return has_server;
}

uint64_t command_key(const struct process *process) {
    pid_t session = getsid(process->pid);
    for (struct command *command = commands; command; command = command->next)
        if (command->pid == session && !command->has_exited) return command->key;
    return 0;
}

static void on_process_exit(struct process *process, int status) {
    for (struct command *command = commands; command; command = command->next) {
        if (command->has_exited || command->pid != process->pid) continue;
        check_launch();
        command->has_exited = true;
        read_stream(&command->output);
        read_stream(&command->channel);
        emit_frame(EXITED, command->key, &status, sizeof status);
    }
}

static void kill_session(pid_t session) {
    FOR_EACH_THREAD(thread) {
        if (!thread->is_dead && getsid(thread->process->pid) == session) kill_process(thread->process);
    }
}

static void crash(void) {
    kill_all();
    while (commands) {
        struct command *command = commands;
        commands = command->next;
        close_stream(&command->output);
        close_stream(&command->channel);
        buffer_free(&command->unwritten);
        free(command);
    }
    use_machines_root();
    clear_shared_memory();
    CALL_HOOKS(on_kill_all);
}

static void on_frame(const struct frame *frame) {
    struct command *command = commands;
    while (command && command->key != frame->key) command = command->next;
    if (frame->kind == SPAWN) spawn(frame);
    else if (frame->kind == KILL_ALL) crash();
    else if (frame->kind == KILL && command) kill_session(command->pid);
    else if (frame->kind == CHANNEL && command) buffer_append(&command->unwritten, frame->bytes, frame->length);
}

const struct family command_family = {
    .start = start,
    .on_frame = on_frame,
    .exchange = exchange,
    .on_exit = on_process_exit,
};
