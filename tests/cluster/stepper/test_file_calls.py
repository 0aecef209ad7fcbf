"""Calls on files give the same results in a node as on Linux."""

import pytest
from support.stepper import LINUX_CALLS, assert_conforms

PRELUDE = """
import errno, mmap, os, resource, time
def attempt(call, *arguments):
    try: print(call(*arguments))
    except OSError as error: print(errno.errorcode[error.errno])
file = os.open("file", os.O_RDWR | os.O_CREAT)
reader = os.open("file", os.O_RDONLY)
"""
PROGRAMS = {
    "writes": f"""{LINUX_CALLS}
print(os.write(file, b"abc"), os.writev(file, [b"d", b"ef"]), os.pwrite(file, b"X", 8), os.write(file, b""))
print(pwritev2(file, [b"Y"], 1, RWF_DSYNC), os.write(os.open("file", os.O_WRONLY | os.O_APPEND | os.O_SYNC), b"Z"))
attempt(os.write, reader, b"a"), attempt(os.pwrite, file, b"a", -1)
print(os.read(reader, 99), os.lseek(file, 0, os.SEEK_CUR))
""",
    "syncs": """
for descriptor in (file, reader, os.open(".", os.O_RDONLY), os.pipe()[0], 99):
    attempt(os.fsync, descriptor), attempt(os.fdatasync, descriptor)
attempt(mmap.mmap(-1, 4096).flush)
""",
    "allocation": """
for arguments in ((file, 10, 90), (file, 0, 5), (reader, 0, 200), (file, 0, 0), (99, 0, 1)):
    attempt(os.posix_fallocate, *arguments), print(os.fstat(file).st_size)
""",
    "times": """
def changes(path, change):
    before = os.stat(path).st_mtime
    time.sleep(0.02), change()
    print(os.stat(path).st_mtime > before, abs(os.stat(path).st_mtime - time.time()) < 60)
changes("file", lambda: os.write(file, b"a"))
changes("file", lambda: os.read(reader, 1))
changes("file", lambda: os.truncate("file", 0))
changes("file", lambda: os.utime("file"))
changes(".", lambda: os.mkdir("folder"))
os.utime("file", (5, 7)), print(os.fstat(file).st_mtime)
""",
    "identity": """
os.link("file", "hard"), os.symlink("file", "soft"), os.mkdir("other")
print([os.path.samestat(os.fstat(file), os.lstat(name)) for name in ("file", "hard", "soft", "other")])
print([entry.inode() == os.lstat(entry).st_ino for entry in os.scandir()])
print(os.path.sameopenfile(*os.pipe()), os.path.sameopenfile(os.pipe()[0], os.pipe()[0]))
attempt(os.stat, "missing"), attempt(os.statvfs, "missing")
""",
    "large folder": """
for number in range(200): os.link("file", f"{number:0200}")
print(len(os.listdir()), len(set(os.listdir())))
""",
    "limits": """
resource.setrlimit(resource.RLIMIT_NOFILE, (20, 30))
print(resource.getrlimit(resource.RLIMIT_NOFILE)), attempt(os.dup2, file, 19), attempt(os.dup2, file, 20)
""",
    "mappings": """
os.write(file, b"a"); mapped = mmap.mmap(file, 0)
(line,) = [line for line in open("/proc/self/maps") if line.endswith("/file\\n")]
print(line.split()[1:3], int(line.split()[4]) == os.fstat(file).st_ino, line.index("/"))
""",
    "own process": """
fields = open("/proc/self/stat").read().split()
print(len(fields), fields[1], [int(fields[0]), int(fields[3])] == [os.getpid(), os.getppid()])
print([line for line in open(f"/proc/{os.getpid()}/status") if line.startswith(("Name", "Threads"))])
print(open(f"/proc/self/fd/{file}").read(), len(os.listdir("/proc/self/task"))), attempt(open, "/proc/99999999/stat")
""",
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_program_sees_the_same_as_on_linux(name):
    assert_conforms(PRELUDE + PROGRAMS[name])


def test_openat2_conforms():
    """Some builds of rsync can't create a file without it."""
    assert_conforms("""
import ctypes, os, struct
OPENAT2, AT_FDCWD, RESOLVE_BENEATH = 437, -100, 8
how = struct.pack("QQQ", os.O_CREAT | os.O_WRONLY, 0o600, RESOLVE_BENEATH)
syscall = ctypes.CDLL(None, use_errno=True).syscall
for path in (b"new", b"missing/new"):
    print(syscall(OPENAT2, AT_FDCWD, path, how, ctypes.c_size_t(len(how))) >= 0, ctypes.get_errno(), os.listdir())
""")
