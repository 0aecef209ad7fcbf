/* The calls that change a file on a node's disk, and the fault `disk_full`. */
#include "files.h"

#include <sys/mount.h>
#include <sys/statfs.h>

#define WRITE_SYNCS (2 | 4) /* RWF_DSYNC and RWF_SYNC */
#define WRITE_APPENDS 16    /* RWF_APPEND */

bool is_disk_full;
static bool reports_writes;                /* once a sync has failed, since only a write makes its blocks dirty again */
static unsigned long long disk_size_bytes; /* 0 without a limit */

static bool is_full(const char *folder) {
    struct statfs room;
    return !statfs(folder, &room) && !room.f_bavail;
}

[[noreturn]] static void finish_at_disk_size(void) { finish(EXCEEDS_DISK, "%llu", disk_size_bytes); }

[[noreturn]] static void finish_without_room(struct thread *thread) {
    if (disk_size_bytes && is_full(NODE_FOLDER)) finish_at_disk_size();
    finish(CANNOT_STEP, "this machine's memory has no room for the files of `%s`", program_name(thread));
}

static uint64_t requested_bytes(struct thread *thread, int call, const uint64_t arguments[6]) {
    if (call == SYS_sendfile) return arguments[3];
    if (call == SYS_splice) return arguments[4];
    uint64_t address = arguments[1], count = arguments[2];
    if (call == SYS_write || call == SYS_pwrite64) return count;
    uint64_t total = 0;
    struct iovec part;
    for (uint64_t i = 0; i < MIN(count, IOV_MAX); i++)
        if (peek(thread, address + i * sizeof part, &part, sizeof part)) total += part.iov_len;
    return total;
}

static void touch(struct inode *inode, int copy) {
    inode->modified = wall_time();
    futimens(copy, (struct timespec[]){inode->modified, inode->modified});
}

static int64_t requested_offset(struct thread *thread, int call, const uint64_t arguments[6]) {
    int64_t offset = AT_POSITION;
    if (call == SYS_pwrite64 || call == SYS_pwritev || call == SYS_pwritev2) return arguments[3];
    if (call == SYS_splice && arguments[3]) peek(thread, arguments[3], &offset, sizeof offset);
    return offset;
}

void report_write(const struct inode *inode, int64_t start, int64_t end) {
    int64_t offsets[] = {start, end};
    if (reports_writes) emit_frame(WRITTEN, inode->real_number, offsets, sizeof offsets);
}

/* The error is reported, since only a server that got it may exit. One that retries at once must let time pass. */
static long refuse_growth(struct thread *thread) {
    if (options.has_strict_files && is_busy_polling(thread)) park_uninterruptibly(thread, deadline_after(BUSY_WAIT_NS));
    emit_frame(NO_SPACE, 0, "", 0);
    return -ENOSPC;
}

long write_to_disk(struct thread *thread, int call, const uint64_t arguments[6]) {
    int fd = arguments[call == SYS_splice ? 2 : 0];
    int64_t offset = requested_offset(thread, call, arguments);
    int write_flags = call == SYS_pwritev2 ? arguments[5] : 0;
    if (thread->wait.progress) {
        long error = sync_result(thread);
        return error ? error : (long)thread->wait.progress;
    }
    const struct stat *file = stat_of(thread, fd);
    if (!is_disk_file(file)) return NEXT;
    int copy = copy_of(thread, fd), open_flags = fcntl(copy, F_GETFL);
    if (open_flags & O_APPEND || write_flags & WRITE_APPENDS) offset = file->st_size;
    if (offset == AT_POSITION) offset = lseek(copy, 0, SEEK_CUR);
    if (is_disk_full && offset + requested_bytes(thread, call, arguments) > (uint64_t)file->st_size)
        return refuse_growth(thread);

    struct inode *inode = inode_of(file);
    long written = make_call(thread, call, arguments);
    if (written == -ENOSPC || written == -ENOMEM) finish_without_room(thread);
    if (written <= 0) return written;
    note_change(inode, offset, offset + written);
    report_write(inode, offset, offset + written);
    touch(inode, copy);
    if (!(open_flags & O_DSYNC) && !(write_flags & WRITE_SYNCS)) return written;
    thread->wait.progress = written;
    return sync_file(thread, fd);
}

static long on_write(struct thread *thread) { return write_to_disk(thread, thread->call, thread->arguments); }

static long on_sendfile(struct thread *thread) {
    int source = thread->arguments[1];
    const struct stat *file = stat_of(thread, source);
    return file && S_ISREG(file->st_mode) ? on_write(thread) : NEXT;
}

static long on_splice(struct thread *thread) {
    int source = thread->arguments[0], target = thread->arguments[2];
    if (!is_disk_file(stat_of(thread, target))) return NEXT;
    long result = thread->wait.progress ? 0 : block_until_ready(thread, source, POLLIN, message_flags_of(thread));
    return result ? result : on_write(thread);
}

/* It only sets the size, since a tmpfs would allocate all the pages: 128 MB for each etcd. */
static long on_fallocate(struct thread *thread) {
    int fd = thread->arguments[0], mode = thread->arguments[1];
    int64_t offset = thread->arguments[2], length = thread->arguments[3];
    const struct stat *file = stat_of(thread, fd);
    if (!is_disk_file(file) || mode & ~FALLOC_FL_KEEP_SIZE) return NEXT;
    if (offset < 0 || length <= 0 || length > INT64_MAX - offset) return NEXT;
    int copy = copy_of(thread, fd);
    if ((fcntl(copy, F_GETFL) & O_ACCMODE) == O_RDONLY) return -EBADF;
    if (offset + length <= file->st_size) return 0;
    if (is_disk_full) return refuse_growth(thread);
    if (mode & FALLOC_FL_KEEP_SIZE) return 0;
    long error = MAKE_CALL(thread, ftruncate, fd, offset + length);
    if (error) return error;
    touch(inode_of(file), copy);
    return 0;
}

static long on_mmap(struct thread *thread) {
    int flags = thread->arguments[3], fd = thread->arguments[4];
    if (!(flags & MAP_SHARED) || flags & MAP_ANONYMOUS) return NEXT;
    const struct stat *file = stat_of(thread, fd);
    if (is_disk_file(file)) inode_of(file)->is_mapped = true;
    return NEXT;
}

/* A write to a mapped page for which a tmpfs has no room causes SIGBUS. */
static int on_signal(struct thread *thread, int number) {
    if (number == SIGBUS && (is_full(NODE_FOLDER) || is_full("/dev/shm") || is_full("/run")))
        finish_without_room(thread);
    return number;
}

static void limit_disk(uint64_t size_bytes) {
    char option[32];
    disk_size_bytes = size_bytes;
    snprintf(option, sizeof option, "size=%llu", disk_size_bytes);
    int result = mount(NULL, NODE_FOLDER, NULL, MS_REMOUNT, option);
    if (result && errno == EINVAL) finish_at_disk_size();
    must(result, "limiting the disk");
}

static void on_frame(const struct frame *frame) {
    if (frame->kind == DISK_SIZE) limit_disk(frame->key);
    if (frame->kind == REPORT_WRITES) reports_writes = true;
    if (frame->kind == DISK_FULL) is_disk_full = frame->key;
}

static const struct handler calls[] = {
    CALL(write, on_write),       CALL(writev, on_write),
    CALL(pwrite64, on_write),    CALL(pwritev, on_write),
    CALL(pwritev2, on_write),    CALL(fallocate, on_fallocate),
    CALL(sendfile, on_sendfile), CALL(splice, on_splice),
    CALL(mmap, on_mmap),         END_OF_CALLS,
};

static const struct exemption exemptions[] = {
    {SYS_mmap, {ARGUMENT_LACKS(3, MAP_SHARED)}},
    {0},
};

const struct family file_write_family = {
    .calls = calls, .exemptions = exemptions, .is_for_nodes = true, .on_frame = on_frame, .on_signal = on_signal};
