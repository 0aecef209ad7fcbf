/* Syncs. The caller (virtual/disk.py) decides when each ends and whether it fails, and copies what becomes durable. */
#include "files.h"

#include "../mappings.h"

enum scope { NOTHING, ONE_FILE, WHOLE_DISK, WHOLE_DISK_WITHOUT_ERROR };

struct sync_request {
    int32_t scope;
    int32_t descriptor; /* ours, through which the caller reads the file, or -1 */
    uint64_t inode;
    int64_t start, end; /* the offsets that have changed */
};

/* It lasts until its thread has taken the result. A killed thread's lasts until the next crash. */
struct sync {
    struct sync *next;
    pid_t tid;
    int descriptor, error;
};

static struct sync *syncs;

static struct sync **link_to(pid_t tid) {
    struct sync **link = &syncs;
    while (*link && (*link)->tid != tid) link = &(*link)->next;
    return link;
}

static void remove_sync(struct sync **link) {
    struct sync *sync = *link;
    *link = sync->next;
    if (sync->descriptor >= 0) close(sync->descriptor);
    free(sync);
}

/* It takes over the descriptor. */
static long begin_sync(struct thread *thread, enum scope scope, int descriptor) {
    struct sync_request asked = {.scope = scope, .descriptor = descriptor};
    if (scope == ONE_FILE) {
        struct stat file;
        must(fstat(descriptor, &file), "fstat");
        asked.inode = file.st_ino;
        if (S_ISREG(file.st_mode)) {
            struct inode *inode = inode_of(&file);
            if (inode->is_mapped) report_write(inode, 0, INT64_MAX); /* we can't see what was written */
            asked.start = inode->start;
            asked.end = inode->end;
            inode->start = inode->end = 0;
        }
    }
    struct sync *sync = allocate(sizeof *sync);
    *sync = (struct sync){.next = syncs, .tid = thread->tid, .descriptor = descriptor};
    syncs = sync;
    emit_frame(SYNC, thread->tid, &asked, sizeof asked);
    thread->wait.channel = sync;
    return park_uninterruptibly(thread, NEVER);
}

long sync_file(struct thread *thread, int fd) {
    return begin_sync(thread, ONE_FILE, must(fcntl(copy_of(thread, fd), F_DUPFD_CLOEXEC, 0), "dup"));
}

long sync_result(struct thread *thread) {
    struct sync **link = link_to(thread->tid);
    if (!*link) abort();
    int error = (*link)->error;
    remove_sync(link);
    return -error;
}

/* What one node or run finds there of another would look like the server's bug. */
[[noreturn]] static void refuse_shared_data(struct thread *thread, int fd) {
    char link[OWN_PATH_BYTES], path[PATH_MAX] = "";
    own_path(thread, fd, "", link);
    must(readlink(link, path, sizeof path - 1), "readlink");
    finish(CANNOT_STEP, "`%s` syncs %s, which all nodes and runs share; data belongs in the node's folder, %s",
           program_name(thread), path, NODE_FOLDER);
}

long handle_fsync(struct thread *thread, int fd) {
    if (thread->wait.woken_by) return sync_result(thread);
    const struct stat *file = stat_of(thread, fd);
    if (is_disk_file(file) || (file && S_ISDIR(file->st_mode) && is_on_disk(file))) return sync_file(thread, fd);
    if (file && is_machines_file(file) && !options.has_strict_files) refuse_shared_data(thread, fd);
    if (file && (S_ISDIR(file->st_mode) || S_ISREG(file->st_mode))) return begin_sync(thread, NOTHING, -1);
    return NEXT;
}

static long on_fsync(struct thread *thread) {
    int fd = thread->arguments[0];
    return handle_fsync(thread, fd);
}

static long on_sync(struct thread *thread) {
    if (thread->wait.woken_by) return sync_result(thread);
    return begin_sync(thread, WHOLE_DISK_WITHOUT_ERROR, -1);
}

static long on_syncfs(struct thread *thread) {
    int fd = thread->arguments[0];
    if (thread->wait.woken_by) return sync_result(thread);
    return stat_of(thread, fd) ? begin_sync(thread, WHOLE_DISK, -1) : -EBADF;
}

/* It flushes neither the file's size nor the drive's cache. */
static long on_sync_file_range(struct thread *thread) {
    int fd = thread->arguments[0], flags = thread->arguments[3];
    if (thread->wait.woken_by) return sync_result(thread);
    bool waits = flags & (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER);
    return waits && is_disk_file(stat_of(thread, fd)) ? begin_sync(thread, NOTHING, -1) : NEXT;
}

/* If in doubt about the file it syncs all: that may hide a bug, but accuses no correct program. */
static long on_msync(struct thread *thread) {
    uint64_t address = thread->arguments[0], length = thread->arguments[1];
    int flags = thread->arguments[2];
    if (thread->wait.woken_by) return sync_result(thread);
    long error = execute_call(thread);
    if (error || !(flags & MS_SYNC)) return error;
    struct mapping mapping;
    if (!find_mapping(thread->tid, address, &mapping) || address + length > mapping.end)
        return begin_sync(thread, WHOLE_DISK, -1);
    if (!is_on_disk(&(struct stat){.st_dev = mapping.device})) return 0;
    int descriptor = open(mapping.name, O_PATH | O_CLOEXEC);
    return begin_sync(thread, descriptor < 0 ? WHOLE_DISK : ONE_FILE, descriptor);
}

static void on_frame(const struct frame *frame) {
    struct sync *sync = frame->kind == SYNC_ENDED ? *link_to(frame->key) : NULL;
    if (!sync) return;
    memcpy(&sync->error, frame->bytes, sizeof sync->error);
    wake_all(sync);
}

static void on_kill_all(void) {
    while (syncs) remove_sync(&syncs);
}

static const struct handler calls[] = {
    CALL(fsync, on_fsync),
    CALL(fdatasync, on_fsync),
    CALL(sync, on_sync),
    CALL(syncfs, on_syncfs),
    CALL(sync_file_range, on_sync_file_range),
    CALL(msync, on_msync),
    END_OF_CALLS,
};

const struct family sync_family = {
    .calls = calls, .is_for_nodes = true, .on_frame = on_frame, .on_kill_all = on_kill_all};
