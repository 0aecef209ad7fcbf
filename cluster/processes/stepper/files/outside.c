/* Ends the run before a server changes a file of the machine. No fault reaches such a file, and all runs share it.
 * A change to a file of its image fails by itself, and is only reported. */
#include "changes.h"
#include "status.h"

#include "../commands.h"
#include "../mounts.h"

#include <fnmatch.h>
#include <sys/statvfs.h>

/* Programs go on without these. The user `nobody` has the home /nonexistent, which only root could create. */
#define DISPENSABLE "@(*/__pycache__|/nonexistent)?(/*)"

static bool is_within(const char *path, const char *folder) {
    size_t length = strlen(folder);
    return strncmp(path, folder, length) == 0 && (!path[length] || path[length] == '/' || length == 1);
}

/* The folders on the way to a shared path may be created too. */
static bool is_shared(const char *path, enum effect effect) {
    for (size_t i = 0; i < options.shared_count; i++)
        if (is_within(path, options.shared[i]) || (effect == CREATES && is_within(options.shared[i], path)))
            return true;
    return false;
}

/* The file or the folder that must be writable. */
static const char *written_path(const struct change *change) {
    return change->effect >= CREATES ? change->folder : change->path;
}

static void report_if_read_only(const struct change *change) {
    struct statvfs mount;
    if (statvfs(written_path(change), &mount) || !(mount.f_flag & ST_RDONLY) || is_within(change->path, "/sys")) return;
    if (fnmatch(DISPENSABLE, change->path, FNM_EXTMATCH) == 0) return;
    emit_frame(WRITE_REFUSED, 0, change->path, strlen(change->path));
}

/* A call for which the user lacks the permission just fails. */
static bool reaches_machine(const struct change *change) {
    const char *path = written_path(change);
    struct stat file;
    if (is_within(path, "/sys") || lstat(path, &file) || !outlasts_node(&file) || S_ISCHR(file.st_mode)) return false;
    return access(path, W_OK) == 0 || (change->effect == SETS_STATUS && errno != EROFS);
}

static long check_changes(struct thread *thread) {
    struct change changes[MOST_CHANGES];
    for (int i = find_changes(thread, changes) - 1; i >= 0; i--) {
        if (thread->process->is_in_image) report_if_read_only(&changes[i]);
        if (!reaches_machine(&changes[i]) || !is_guarded(thread->process)) continue;
        char path[sizeof changes[i].path];
        path_on_machine(changes[i].path, path, sizeof path);
        if (is_shared(path, changes[i].effect)) continue;
        if (fnmatch(DISPENSABLE, path, FNM_EXTMATCH) == 0) return -EACCES;
        finish(WRITES_OUTSIDE, "`%s` would change %s", program_name(thread), path);
    }
    return NEXT;
}

static const struct handler calls[] = {CHANGING_CALLS(check_changes), END_OF_CALLS};

const struct family outside_family = {.calls = calls, .is_for_nodes = true, .is_for_strict_files = true};
