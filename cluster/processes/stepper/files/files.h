/* What the families of file calls share. A node's files are real ones in a tmpfs, and the kernel reads and writes them.
 * These families take the real time and the real machine out of them, and tell the caller of syncs. */
#pragma once

#include "../family.h"

enum { SYNC = 64, SYNC_ENDED, DISK_FULL, PROGRAM_USED }; /* kinds of frames; see virtual/disk.py and transcript.py */
enum { DISK_SIZE = 72, REPORT_WRITES, WRITTEN, NO_SPACE, WRITE_REFUSED };

/* inodes.c */

/* What we know of a file on the node's disk. Of pipes and sockets we know only the number. */
struct inode {
    dev_t device;
    ino_t real_number;
    ino_t number;             /* as processes see it; 0 until one looks */
    struct timespec modified; /* as we last set it */
    struct timespec changed;  /* its content, names or status; zeros until times.c sees that */
    int64_t start, end;       /* these offsets include all that was written since the last sync began */
    bool is_mapped;           /* it can change without a call */
};

bool is_on_disk(const struct stat *file);
bool is_disk_file(const struct stat *file); /* a regular one; it may be NULL */
ino_t visible_number(dev_t device, ino_t real_number);
struct inode *inode_of(const struct stat *file);
const struct inode *known_inode(const struct stat *file); /* or NULL */
void note_change(struct inode *inode, int64_t start, int64_t end);
struct timespec wall_time(void);
bool is_real_time(struct timespec stamp); /* whether the kernel has set it while we run */

/* opens.c */

/* Turns the folder and path of a call such as openat into a path that we can use. */
#define OWN_PATH_BYTES (PATH_MAX + 64)
void own_path(struct thread *thread, int folder_fd, const char *path, char own[OWN_PATH_BYTES]);

/* status.c */

bool is_machines_file(const struct stat *file); /* a regular one, which outlasts the node */
void hide_machine(struct stat *file);           /* changes a status to what processes see */

/* syncs.c */

/* Parks a thread until a file is synced. Its handler then calls `sync_result`, which returns 0 or a negative errno. */
long sync_file(struct thread *thread, int fd);
long sync_result(struct thread *thread);
long handle_fsync(struct thread *thread, int fd); /* does both; NEXT if it is neither a file nor a folder */

/* writes.c */

extern bool is_disk_full;

/* Makes the blocks at these offsets dirty again, if a failed sync has left them clean. */
void report_write(const struct inode *inode, int64_t start, int64_t end);

/* Handles any variant of write, which need not be the trapped one. NEXT if the file is not on disk. */
long write_to_disk(struct thread *thread, int call, const uint64_t arguments[6]);

/* proc.c */

/* The result of opening an absolute path in /proc or /sys, or NEXT. */
long open_kernel_file(struct thread *thread, const char *path, int flags);

/* programs.c */

void note_opened(const struct thread *thread, const char *path);

/* The machine that every node seems to be. */
#define MEMORY_BYTES (4LL << 30)
#define RESIDENT_BYTES (64LL << 20) /* of each process */
#define KERNEL_RELEASE "5.10.0"
