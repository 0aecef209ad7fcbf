/* A library that the processes of a stepped node preload. It makes system calls where the stepper would see none,
 * and spares it some that it need not see.
 *
 * It is linked without a C library, so that it loads with that of any image: an older glibc, or musl. */
#include "stepper/clock.h"
#include "stepper/clock_page.h"
#include "stepper/files/status.h"

#include <dlfcn.h>
#include <pthread.h>

#define MOST_SPINS 10000 /* between two stops */

/* A thread that polls memory would keep the one that it waits for from running. A timer can't interrupt it at the same
 * instruction in every run, but a count of its uses of locks can. */
static void count_spin(void) {
    if (++SHARED->spins < MOST_SPINS) return;
    int error = errno;
    syscall(SYS_nanosleep, &(struct timespec){.tv_nsec = BUSY_WAIT_NS}, NULL); /* no cancellation point */
    errno = error;
}

/* The dlsym of glibc may allocate, and an allocator may unlock a mutex. musl lacks both this problem and this alias. */
extern int glibc_unlock(pthread_mutex_t *mutex) __asm__("__pthread_mutex_unlock") __attribute__((weak));

/* Before glibc 2.34, a program without libpthread and libdl has neither function. Its mutexes do nothing. */
#pragma weak dlsym

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
    static int (*unlock)(pthread_mutex_t *) = glibc_unlock;
    if (!unlock && dlsym) unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
    int result = unlock ? unlock(mutex) : 0;
    count_spin();
    return result;
}

int pthread_spin_lock(pthread_spinlock_t *lock) {
    while (pthread_spin_trylock(lock)) count_spin();
    return 0;
}

/* The std::random_device of libstdc++ uses RDRAND, which not every processor can hide. */
unsigned random_device_value(void) __asm__("_ZNSt13random_device9_M_getvalEv");

unsigned random_device_value(void) {
    unsigned value = 0;
    syscall(SYS_getrandom, &value, sizeof value, 0);
    return value;
}

static int stat_at(int folder_fd, const char *path, struct stat *file, int flags) {
    if (syscall(SYS_newfstatat, folder_fd, path, file, flags | AT_UNTRAPPED)) return -1;
    if (!outlasts_node(file)) return syscall(SYS_newfstatat, folder_fd, path, file, flags);
    hide_history(file);
    return 0;
}

/* Interpreters are built for large files, so they call the functions of these names. */
int stat_of_path(const char *path, struct stat *file) __asm__("stat64");
int stat_of_descriptor(int fd, struct stat *file) __asm__("fstat64");

int stat_of_path(const char *path, struct stat *file) { return stat_at(AT_FDCWD, path, file, 0); }

int stat_of_descriptor(int fd, struct stat *file) { return stat_at(fd == AT_FDCWD ? -1 : fd, "", file, AT_EMPTY_PATH); }
