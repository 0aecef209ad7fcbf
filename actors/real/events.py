"""The events of a real server's processes. The check `servers-up` reads their exits and starts."""

from splitbrain.actors.message import Event, NodeId


class Answering(Event, frozen=True):
    """The emitting server has answered a probe, for the first time since its start."""


class ProcessExited(Event, frozen=True):
    """A command of the emitting server has exited, though no fault killed it."""

    command: str
    status: int  # negative for a signal
    log: str = ""  # the last lines of the server's output


class ExitedAfterError(Event, frozen=True):
    """In place of `ProcessExited`, if an injected error explains the exit. `DiskFailed` follows."""

    status: int
    log: str


class RedirectedBy(Event, frozen=True):
    """A server has sent the emitting client node to another one, for the first time."""

    server: NodeId


class RestartScheduled(Event, frozen=True):
    """The emitting server has the setting `restart`, which applies to its latest `ProcessExited`."""


class ProcessRestarted(Event, frozen=True):
    """The setting `restart` has started the emitting server again."""


class ServerReady(Event, frozen=True):
    """The emitting server, which has the setting `restart`, has become ready."""


class ServerNotReady(Event, frozen=True):
    """The run ends, and the server has not become ready although it was started longer ago than its time limit."""

    limit_ns: int
    is_restart: bool
    log: str  # the last lines of the server's output
    probe_error: str  # the last error of its probe
    bootstrap_error: str = ""  # why its `bootstrap` has not succeeded; that may end the run before the time limit


class Logged(Event, frozen=True):
    """The emitting server has printed a line that a condition of the schedule names."""

    line: str


class FsyncFaultMissed(Event, frozen=True):
    """An fsync fault has ended without effect, because the emitting server made no sync call meanwhile.

    `DiskCallAffected` says more, but digests include this event.
    """

    fault: str


class FailpointReached(Event, frozen=True):
    """The emitting server is about to make the system call for which a step waits."""

    failpoint: str  # in words, such as "after unlink of snapshot, before rename of snapshot.tmp"


class PowerLost(Event, frozen=True):
    """A loss of power has undone the unsynced writes of the emitting server."""

    lost_bytes: int
    files: str  # those that lost most, and how many others
    kept: str  # the same for the files that were left alone, whatever was synced


class FirstFilesLost(Event, frozen=True):
    """The `PowerLost` that follows has dropped files or blocks that the server had written before the run began."""

    files: str  # the first few, and how many others
    paths: tuple[str, ...] = ()  # all of them, sorted; () if the run did not record them


class FailedBlocksLost(Event, frozen=True):
    """The emitting server has lost blocks whose sync had failed: at a restart, or by the `PowerLost` that follows."""

    lost_bytes: int
    files: str  # those that lost most, and how many others
    is_restart: bool


class UnsyncedNames(Event, frozen=True):
    """The `PowerLost` that follows has found names that were created or removed without a sync of their folder."""

    count: int
    names: str  # the first few, and how many others
    is_undone: bool  # else they were forgiven


class WroteOutside(Event, frozen=True):
    """The emitting server has changed a file outside its folder, or opened one for writing, in real time."""

    path: str  # "" if its machine can't watch for that


class WroteToImage(Event, frozen=True):
    """The emitting server has failed to change a file of its image, which is read-only outside its volumes."""

    path: str


class ShellStarted(Event, frozen=True):
    """A fault has given the emitting server a shell command, or has begun to damage its files."""

    number: int
    command: str
    may_fail: bool  # whether its step has `allow_empty`
    is_damage: bool = False


class ShellEnded(Event, frozen=True):
    """The command of the `ShellStarted` with this number has ended."""

    number: int
    status: int | None  # negative for a signal; None if it timed out or was interrupted
    output: str  # its end
    is_interrupted: bool = False  # whether its node went down


class StopAllowed(Event, frozen=True):
    """A fault's commands may stop the emitting server, or remove it from its cluster."""

    commands: tuple[int, ...]  # the numbers of their `ShellStarted`
    within_ns: int  # how long after their end it may still fail


class HttpReplied(Event, frozen=True):
    """The emitting client has got its first reply with this status to this function."""

    function: str
    status: int
    body: str  # its beginning, on one line; "" for a good status
    error: str | None  # of the operation; None also for a 404 that a read takes for no value


class SentinelDisagrees(Event, frozen=True):
    """The emitting server is a primary and takes writes, although its Sentinel names another."""
