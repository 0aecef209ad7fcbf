/* Linux AIO. A request is complete when io_submit returns, as on a file system without asynchronous I/O. */
#include "files.h"

#include <linux/aio_abi.h>
#include <sys/eventfd.h>
#include <sys/mman.h>

/* `struct iocb`, whose flags older headers lack. */
struct aio_request {
    uint64_t tag;
    uint32_t key, transfer_flags;
    uint16_t operation, priority;
    uint32_t fd;
    uint64_t address, length, offset, reserved;
    uint32_t flags, event_fd;
};

struct context {
    struct context *next;
    struct process *process;
    uint64_t id;          /* the address of an empty page, since libaio looks for the kernel's ring there */
    struct buffer events; /* of `struct io_event` */
};

static struct context *contexts;

/* The link to the context that a call names, or to NULL. */
static struct context **link_of(struct thread *thread) {
    uint64_t id = thread->arguments[0];
    struct context **link = &contexts;
    while (*link && ((*link)->process != thread->process || (*link)->id != id)) link = &(*link)->next;
    return link;
}

static void remove_context(struct context **link) {
    struct context *context = *link;
    *link = context->next;
    wake_all(context);
    buffer_free(&context->events);
    free(context);
}

static long on_io_setup(struct thread *thread) {
    unsigned capacity = thread->arguments[0];
    uint64_t id_address = thread->arguments[1];
    long id;
    if (!peek(thread, id_address, &id, sizeof id)) return -EFAULT;
    if (id || !capacity) return -EINVAL;
    id = MAKE_CALL(thread, mmap, 0, PAGE_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1);
    if (id < 0) return id;
    if (!poke(thread, id_address, &id, sizeof id)) return -EFAULT;
    struct context *context = allocate(sizeof *context);
    *context = (struct context){.next = contexts, .process = thread->process, .id = id};
    contexts = context;
    return 0;
}

static long on_io_destroy(struct thread *thread) {
    struct context **link = link_of(thread);
    if (!*link) return -EINVAL;
    uint64_t id = (*link)->id;
    remove_context(link);
    return MAKE_CALL(thread, munmap, id, PAGE_SIZE);
}

static long transfer(struct thread *thread, const struct aio_request *asked, int call) {
    if ((int64_t)asked->offset < 0) return -EINVAL; /* for `call`, -1 is the file's position */
    if (asked->transfer_flags & RWF_NOWAIT) return -EAGAIN;
    uint64_t parts_address = asked->address, part_count = asked->length;
    if (asked->operation == IOCB_CMD_PREAD || asked->operation == IOCB_CMD_PWRITE) {
        struct iovec part = {(void *)asked->address, asked->length};
        parts_address = poke_scratch(thread, &part, sizeof part);
        part_count = 1;
    }
    uint64_t arguments[] = {asked->fd, parts_address, part_count, asked->offset, 0, asked->transfer_flags};
    long result = call == SYS_pwritev2 ? write_to_disk(thread, call, arguments) : NEXT;
    return result == NEXT ? make_call(thread, call, arguments) : result;
}

/* Returns the result for the request's event, or PARKED. */
static long execute(struct thread *thread, const struct aio_request *asked) {
    const struct stat *file = stat_of(thread, asked->fd);
    if (!file) return -EBADF;
    if (!S_ISREG(file->st_mode) && !S_ISDIR(file->st_mode)) refuse_call(thread, "a descriptor that is no file");
    switch (asked->operation) {
    case IOCB_CMD_PREAD:
    case IOCB_CMD_PREADV:
        return transfer(thread, asked, SYS_preadv2);
    case IOCB_CMD_PWRITE:
    case IOCB_CMD_PWRITEV:
        return transfer(thread, asked, SYS_pwritev2);
    case IOCB_CMD_FSYNC:
    case IOCB_CMD_FDSYNC:
        return handle_fsync(thread, asked->fd);
    default:
        return -EINVAL;
    }
}

/* Returns 0, PARKED, or the error with which the request is rejected. */
static long submit(struct thread *thread, uint64_t pointer_address) {
    uint64_t address;
    struct aio_request asked;
    peek(thread, pointer_address, &address, sizeof address);
    if (!peek(thread, address, &asked, sizeof asked)) return -EFAULT;
    if (asked.flags & IOCB_FLAG_RESFD && !stat_of(thread, asked.event_fd)) return -EBADF;
    long result = execute(thread, &asked);
    if (result == PARKED || result == -EBADF || result == -EINVAL) return result;
    struct context *context = *link_of(thread);
    if (!context) return -EINVAL; /* it was destroyed during the sync */
    struct io_event event = {.data = asked.tag, .obj = address, .res = result};
    buffer_append(&context->events, &event, sizeof event);
    wake_all(context);
    if (asked.flags & IOCB_FLAG_RESFD) eventfd_write(copy_of(thread, asked.event_fd), 1);
    return 0;
}

static long on_io_submit(struct thread *thread) {
    long count = thread->arguments[1];
    uint64_t pointers_address = thread->arguments[2];
    if (count < 0 || (!thread->wait.woken_by && !*link_of(thread))) return -EINVAL;
    for (long done = thread->wait.submitted; done < count; done++) {
        long error = submit(thread, pointers_address + done * sizeof(uint64_t));
        if (error == PARKED) return PARKED;
        if (error) return done ? done : error;
        thread->wait = (struct wait_state){.submitted = done + 1};
        close_copies(thread);
    }
    return count;
}

static long on_io_getevents(struct thread *thread) {
    long least = thread->arguments[1], most = thread->arguments[2];
    uint64_t events_address = thread->arguments[3], timeout_address = thread->arguments[4];
    struct context *context = *link_of(thread);
    if (!context || least < 0 || least > most) return -EINVAL;
    int64_t timeout_ns = peek_timespec(thread, timeout_address);
    if (timeout_ns < 0) return timeout_ns;
    long count = MIN(most, (long)(buffer_length(&context->events) / sizeof(struct io_event)));
    enum wake_reason woken_by = thread->wait.woken_by;
    thread->wait.channel = context;
    if (count < least && timeout_ns) {
        thread->wait.stop_effect = ENDS_WAIT;
        if (!woken_by) return park(thread, deadline_after(timeout_ns));
        if (woken_by == BY_EVENT) return park(thread, thread->wait.until_ns);
    } else if (!count && !woken_by && is_busy_polling(thread)) {
        return park_uninterruptibly(thread, deadline_after(BUSY_WAIT_NS));
    }
    thread->wait.channel = NULL;
    if (!count) return woken_by == BY_SIGNAL ? -EINTR : 0;
    size_t length = count * sizeof(struct io_event);
    if (!poke(thread, events_address, context->events.bytes + context->events.start, length)) return -EFAULT;
    buffer_consume(&context->events, length);
    return count;
}

static void on_process_exit(struct process *process, int status) {
    (void)status;
    for (struct context **link = &contexts; *link;) {
        if ((*link)->process == process) remove_context(link);
        else link = &(*link)->next;
    }
}

static void on_kill_all(void) {
    while (contexts) remove_context(&contexts);
}

static const struct handler calls[] = {
    CALL(io_setup, on_io_setup),
    CALL(io_destroy, on_io_destroy),
    CALL(io_submit, on_io_submit),
    CALL(io_getevents, on_io_getevents),
    END_OF_CALLS,
};

const struct family aio_family = {
    .calls = calls, .is_for_nodes = true, .on_exit = on_process_exit, .on_kill_all = on_kill_all};
