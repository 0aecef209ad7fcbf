/* /proc and /sys. A few files are the kernel's, those that servers read have a fixed text, and the others are missing.
 */
#include "files.h"

#include "../mappings.h"
#include "../sockets/listing.h"

#include <fnmatch.h>
#include <sys/sysmacros.h>

#define PAGE_BYTES 4096
#define MEMFD_CLOSES_ON_EXEC 1
#define OF_A_PROCESS "/proc+(/)@(self|thread-self|+([0-9]))?(/task/+([0-9]))"
#define NETWORK "@(/proc|" OF_A_PROCESS ")+(/)net"

/* These tell nothing of the machine or its load. */
static const char KEPT[] = "@(/proc/|" NETWORK "/route|" OF_A_PROCESS
                           "?(/|/task?(/)|/@(fd|cwd|root)?(/*)|/@(exe|cmdline|environ|comm|auxv|oom_score_adj)))";

/* These would tell where we are installed and loaded. */
static const char OUR_OWN[] = "/proc+(/)1?(/task/1)/@(cmdline|maps)";

static const struct {
    const char *pattern, *text;
} FIXED[] = {
    {"/proc/cpuinfo", "processor\t: 0\nvendor_id\t: Virtual\nmodel name\t: Virtual CPU\ncpu MHz\t\t: 1000.000\n"
                      "physical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\n"
                      "flags\t\t: fpu tsc cx8 cmov mmx fxsr sse sse2 ssse3 cx16 sse4_1 sse4_2 popcnt lm\n\n"},
    {"/proc/stat", "cpu  1 0 1 1 0 0 0 0 0 0\ncpu0 1 0 1 1 0 0 0 0 0 0\nintr 0\nctxt 0\nbtime 1699999000\n"
                   "processes 1\nprocs_running 1\nprocs_blocked 0\n"},
    {"/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"},
    {"/proc/version", "Linux version " KERNEL_RELEASE "\n"},
    {"/proc/@(diskstats|vmstat)", ""},
    {"/proc/?(self/)mounts",
     "/dev/root / ext4 rw 0 0\n/dev/ram0 " NODE_FOLDER " ext4 rw 0 0\ntmpfs /dev/shm tmpfs rw 0 0\n"},
    {"/proc/self/mountinfo", "1 1 8:0 / / rw - ext4 /dev/root rw\n2 1 1:0 / " NODE_FOLDER " rw - ext4 /dev/ram0 rw\n"},
    {OF_A_PROCESS "/cgroup", "0::/\n"},
    {NETWORK "/dev", "Inter-|   Receive |  Transmit\n face |bytes packets errs drop fifo frame compressed multicast"
                     "|bytes packets errs drop fifo colls carrier compressed\n"
                     "    lo: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n  net0: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
    {"/proc/sys/fs/@(file-max|nr_open)", "1048576\n"},
    {"/proc/sys/net/ipv4/ip_local_port_range", "32768\t60999\n"},
    {"/proc/sys/kernel/osrelease", KERNEL_RELEASE "\n"},
    {"/proc/sys/kernel/pid_max", "32768\n"},
    {"/proc/sys/net/core/somaxconn", "4096\n"},
    {"/proc/sys/vm/overcommit_memory", "1\n"},
    {"/proc/sys/vm/max_map_count", "262144\n"},
    {"/sys/devices/system/cpu/@(online|possible|present)", "0\n"},
    {"/sys/kernel/mm/transparent_hugepage/@(enabled|defrag)", "always madvise [never]\n"},
    {OF_A_PROCESS "/io",
     "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n"},
};

static bool matches(const char *pattern, const char *path) { return fnmatch(pattern, path, FNM_EXTMATCH) == 0; }

static void print_meminfo(FILE *out) {
    long long total_kb = MEMORY_BYTES >> 10;
    fprintf(out, "MemTotal: %lld kB\nMemFree: %lld kB\nMemAvailable: %lld kB\n", total_kb, total_kb / 2, total_kb / 2);
    fputs("Buffers: 0 kB\nCached: 0 kB\nActive: 0 kB\nInactive: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\nShmem: 0 kB\n",
          out);
}

static void print_uuid(FILE *out, uint64_t *state) {
    for (const char *place = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx\n"; *place; place++)
        fputc(*place == 'x' ? "0123456789abcdef"[next_random(state) % 16] : *place, out);
}

/* The numbers of the fields are those of proc_pid_stat(5). */
static bool print_stat(FILE *out, pid_t tid) {
    enum { STATE = 3, SESSION = 6, THREADS = 20, SIZE = 23, RESIDENT = 24, STACK = 28 };
    char text[PAGE_BYTES];
    read_proc(tid, "stat", text, sizeof text);
    char *name_end = strrchr(text, ')');
    if (!name_end) return false;
    fwrite(text, 1, name_end + 1 - text, out);
    int field = STATE;
    for (char *value = strtok(name_end + 1, " "); value; value = strtok(NULL, " ")) {
        if (field == STATE) fputs(*value == 'Z' ? " Z" : " S", out);
        else if (field <= SESSION || field == THREADS || (field == STACK && tid != getpid()))
            fprintf(out, " %s", value);
        else if (field == SIZE) fprintf(out, " %lld", RESIDENT_BYTES);
        else fprintf(out, " %lld", field == RESIDENT ? RESIDENT_BYTES / PAGE_BYTES : 0);
        field++;
    }
    fputc('\n', out);
    return true;
}

/* Entrypoints that switch users read these, so only a node with an image has the lines. */
static const char CAPABILITIES[] = "CapInh:\t0000000000000000\nCapPrm:\t0000000000000000\nCapEff:\t0000000000000000\n"
                                   "CapBnd:\t000001ffffffffff\nCapAmb:\t0000000000000000\n";

static bool print_status(FILE *out, pid_t tid) {
    char text[PAGE_BYTES];
    read_proc(tid, "status", text, sizeof text);
    if (!*text) return false;
    for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n")) {
        if (matches("@(@(Name|Umask|Tgid|Pid|PPid|Uid|Gid|Threads|SigBlk|SigIgn|SigCgt):|State:?Z)*", line))
            fprintf(out, "%s\n", line);
        else if (matches("State:*", line)) fputs("State:\tS (sleeping)\n", out);
        else if (matches("Vm@(Peak|Size|HWM|RSS):*", line))
            fprintf(out, "%.*s:\t%lld kB\n", (int)strcspn(line, ":"), line, RESIDENT_BYTES >> 10);
    }
    fputs("TracerPid:\t0\nCpus_allowed_list:\t0\nvoluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n", out);
    if (options.has_image) fputs(CAPABILITIES, out);
    return true;
}

static bool print_maps(FILE *out, pid_t tid) {
    enum { NAME_COLUMN = 73 };
    FILE *maps = open_proc(tid, "maps");
    if (!maps) return false;
    for (struct mapping each; read_mapping(maps, &each);) {
        struct stat file = {.st_dev = each.device, .st_ino = each.inode, .st_nlink = !strstr(each.name, " (deleted)")};
        hide_machine(&file);
        int width = fprintf(out, "%08lx-%08lx %s %08lx %02x:%02x %lu ", each.start, each.end, each.permissions,
                            each.offset, major(file.st_dev), minor(file.st_dev), file.st_ino);
        fprintf(out, "%*s%s\n", *each.name ? MAX(NAME_COLUMN - width, 0) : 0, "", each.name);
    }
    fclose(maps);
    return true;
}

/* The thread in whose folder a file is. */
static pid_t owner_of(struct thread *thread, const char *path) {
    const char *folder = strrchr(path, '/');
    while (folder[-1] != '/') folder--;
    if (matches("self/*", folder)) return thread->process->pid;
    return matches("thread-self/*", folder) ? thread->tid : strtol(folder, NULL, 10);
}

/* Returns whether the file exists. */
static bool print_file(FILE *out, struct thread *thread, const char *path) {
    static uint64_t uuid_count;
    for (size_t i = 0; i < COUNT_OF(FIXED); i++)
        if (matches(FIXED[i].pattern, path)) return fputs(FIXED[i].text, out) >= 0;
    if (matches(OF_A_PROCESS "/stat", path)) return print_stat(out, owner_of(thread, path));
    if (matches(OF_A_PROCESS "/status", path)) return print_status(out, owner_of(thread, path));
    if (matches(OF_A_PROCESS "/maps", path)) return print_maps(out, owner_of(thread, path));
    if (matches(OF_A_PROCESS "/statm", path)) fprintf(out, "%1$lld %1$lld 0 0 0 0 0\n", RESIDENT_BYTES / PAGE_BYTES);
    else if (matches("/proc/meminfo", path)) print_meminfo(out);
    else if (matches(NETWORK "/tcp", path)) print_tcp_sockets(out, AF_INET);
    else if (matches(NETWORK "/tcp6", path)) print_tcp_sockets(out, AF_INET6);
    else if (matches("/proc/uptime", path)) fprintf(out, "%.2f 0.00\n", (double)now_ns() / SECOND);
    else if (matches("/proc/sys/kernel/hostname", path)) fprintf(out, "%s\n", options.host_name);
    else if (matches("/proc/sys/kernel/random/boot_id", path)) print_uuid(out, &(uint64_t){~options.seed});
    else if (matches("/proc/sys/kernel/random/uuid", path)) print_uuid(out, &(uint64_t){~options.seed + ++uuid_count});
    else return false;
    return true;
}

static long open_text(struct thread *thread, const char *text, int flags) {
    if ((flags & O_ACCMODE) != O_RDONLY) return -EACCES;
    uint64_t name_address = poke_scratch(thread, "proc", sizeof "proc");
    long fd = MAKE_CALL(thread, memfd_create, name_address, flags & O_CLOEXEC ? MEMFD_CLOSES_ON_EXEC : 0);
    if (fd >= 0) must(pwrite(copy_of(thread, fd), text, strlen(text), 0), "pwrite");
    return fd;
}

long open_kernel_file(struct thread *thread, const char *path, int flags) {
    if (!matches("/@(proc|sys)/*", path)) return NEXT;
    if (matches(OUR_OWN, path)) return open_text(thread, "", flags);
    if (matches(KEPT, path)) return NEXT;
    char *text;
    size_t length;
    FILE *out = open_memstream(&text, &length);
    if (!out) abort();
    bool exists = print_file(out, thread, path);
    fclose(out);
    long result = exists ? open_text(thread, text, flags) : -ENOENT;
    free(text);
    return result;
}
