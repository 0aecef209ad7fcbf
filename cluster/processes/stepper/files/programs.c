/* Tells the caller which programs a node executes, so that a replay can name one that has changed. */
#include "files.h"

#include "../roots.h"

#include <fnmatch.h>

/* An interpreter only opens its program. See CLIENT_DIR in virtual/environment.py. */
static const char *const INTERPRETED[] = {"/*.jar", "/!(run/splitbrain/bin/*).sh", "/run/splitbrain/client/!(*.pyc)"};

static void report(const struct thread *thread, const char *path) {
    struct stat file;
    char real[PATH_MAX], in_node[sizeof IMAGE_ROOT + PATH_MAX];
    if (stat(path, &file) || !S_ISREG(file.st_mode) || is_on_disk(&file) || !realpath(path, real)) return;
    snprintf(in_node, sizeof in_node, "%s%s", thread->process->is_in_image ? IMAGE_ROOT : "", real);
    emit_frame(PROGRAM_USED, 0, in_node, strlen(in_node));
}

void note_opened(const struct thread *thread, const char *path) {
    for (size_t i = 0; i < COUNT_OF(INTERPRETED); i++)
        if (fnmatch(INTERPRETED[i], path, FNM_EXTMATCH) == 0) report(thread, path);
}

static void on_exec(struct thread *thread) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "/proc/%d/exe", thread->tid);
    report(thread, path);
}

const struct family program_file_family = {.is_for_nodes = true, .on_exec = on_exec};
