/* Opening files. */
#include "files.h"

#include "../clock_page.h"

#include <fnmatch.h>

#define FREE_READS 20000 /* a loop that watches the clock advances it after these */

void own_path(struct thread *thread, int folder_fd, const char *path, char own[OWN_PATH_BYTES]) {
    const char *slash = *path ? "/" : "";
    if (*path == '/') snprintf(own, OWN_PATH_BYTES, "%s", path);
    else if (folder_fd == AT_FDCWD) snprintf(own, OWN_PATH_BYTES, "/proc/%d/cwd/%s", thread->tid, path);
    else snprintf(own, OWN_PATH_BYTES, "/proc/self/fd/%d%s%s", copy_of(thread, folder_fd), slash, path);
}

/* `ps` and others open a folder of /proc first, and then the files in it. */
static void prepend_folder(struct thread *thread, int folder_fd, char path[PATH_MAX]) {
    char link[OWN_PATH_BYTES], folder[PATH_MAX];
    own_path(thread, folder_fd, "", link);
    ssize_t length = readlink(link, folder, sizeof folder);
    if (length <= 0 || length + strlen(path) + 2 > PATH_MAX) return;
    memmove(path + length + 1, path, strlen(path) + 1);
    memcpy(path, folder, length);
    path[length] = '/';
}

/* Python reads the clock for each lock, so its imports would take another time with other `.pth` files or without
 * `__pycache__`. Once a process looks for a compiled module, its readings are free for the rest of the step. */
static void note_import(const char *path) {
    if (fnmatch("*.pyc", path, 0) == 0) SHARED->free_reads = FREE_READS;
}

static long open_at(struct thread *thread, int folder_fd, const uint64_t *arguments) {
    uint64_t path_address = arguments[0];
    int flags = arguments[1], mode = arguments[2];
    char path[PATH_MAX];
    if (!peek_string(thread, path_address, path, sizeof path)) return NEXT;
    if (flags & O_DIRECT) /* a tmpfs refuses it before Linux 6.6, and it makes nothing durable */
        return MAKE_CALL(thread, openat, folder_fd, path_address, flags & ~O_DIRECT, mode);
    if (*path != '/' && folder_fd != AT_FDCWD) prepend_folder(thread, folder_fd, path);
    if ((flags & O_ACCMODE) == O_RDONLY) note_opened(thread, path);
    note_import(path);
    return open_kernel_file(thread, path, flags);
}

static long on_open(struct thread *thread) { return open_at(thread, AT_FDCWD, thread->arguments); }

static long on_openat(struct thread *thread) {
    int folder_fd = thread->arguments[0];
    return open_at(thread, folder_fd, thread->arguments + 1);
}

static long on_openat2(struct thread *thread) {
    int folder_fd = thread->arguments[0];
    uint64_t path_address = thread->arguments[1], how_address = thread->arguments[2];
    struct {
        uint64_t flags, mode;
    } how;
    if (!peek(thread, how_address, &how, sizeof how)) return -EFAULT;
    return open_at(thread, folder_fd, (uint64_t[]){path_address, how.flags, how.mode});
}

static const struct handler calls[] = {
    CALL(open, on_open),
    CALL(openat, on_openat),
    CALL(openat2, on_openat2),
    END_OF_CALLS,
};

const struct family open_family = {.calls = calls, .is_for_nodes = true};
