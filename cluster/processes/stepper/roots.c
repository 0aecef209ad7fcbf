#include "roots.h"

#include "family.h"

#include <linux/capability.h>
#include <sys/prctl.h>

static int machines_root;
static struct stat machines_root_status;
static bool uses_image;

// NOLINTBEGIN(clang-analyzer-unix.Chroot): the root decides what paths mean, and confines nothing
void use_root_of(const struct process *process) {
    if (!process->is_in_image) {
        use_machines_root();
    } else if (!uses_image) {
        must(chroot(IMAGE_ROOT), "entering the image");
        uses_image = true;
    }
}

void use_machines_root(void) {
    if (!uses_image) return;
    must(fchdir(machines_root), "leaving the image");
    must(chroot("."), "leaving the image");
    must(chdir(NODE_FOLDER), NODE_FOLDER);
    uses_image = false;
}
// NOLINTEND(clang-analyzer-unix.Chroot)

/* As `allow_chroot` in namespaces.py. An ambient capability is the only kind that outlasts an exec. */
static void allow_chroot(void) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    must(syscall(SYS_capget, &header, sets), "capget");
    sets[0].inheritable |= 1U << CAP_SYS_CHROOT;
    must(syscall(SYS_capset, &header, sets), "capset");
    must(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_SYS_CHROOT, 0, 0), "allowing chroot");
}

static void start(void) {
    if (!options.has_image) return;
    machines_root = must(open("/", O_PATH | O_CLOEXEC), "/");
    must(fstat(machines_root, &machines_root_status), "fstat");
    allow_chroot();
}

static void on_birth(struct thread *parent, struct thread *child) {
    child->process->is_in_image = parent->process->is_in_image;
}

/* A process enters the image right before an exec; see bundle/enter.py. */
static void on_exec(struct thread *thread) {
    char link[32];
    struct stat root;
    snprintf(link, sizeof link, "/proc/%d/root", thread->tid);
    if (!options.has_image || stat(link, &root)) return;
    thread->process->is_in_image =
        root.st_dev != machines_root_status.st_dev || root.st_ino != machines_root_status.st_ino;
    use_root_of(thread->process);
}

const struct family root_family = {.is_for_nodes = true, .start = start, .on_birth = on_birth, .on_exec = on_exec};
