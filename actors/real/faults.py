"""Which faults reach real servers, why the others don't, and where a fault differs from its emulated form.

A new fault needs no entry: its `acts_like` names the faults here whose support it shares.
"""

from typing import Literal, TypeAlias, get_args

ClockFunction: TypeAlias = Literal["clock_gettime", "gettimeofday", "time"]
"""A function of libc that reads the wall clock."""
CLOCK_FUNCTIONS: tuple[ClockFunction, ...] = get_args(ClockFunction)

NETWORK_FAULTS = (
    *("bandwidth", "bursty_loss", "corrupt", "delay", "duplicate", "flapping", "half_open", "jitter", "loss"),
    *("partition", "region_cut", "reorder", "reset", "swizzle_clog"),
)
PROCESS_FAULTS = ("crash", "kill", "pause", "region_outage", "restart", "restart_loop", "rolling_restart", "wipe")
POWER_LOSS = "power_loss"
LOAD_FAULTS = ("hot_key", "slow_client", "surge")
FSYNC_FAULTS = ("failed_fsync", "slow_fsync")
CLOCK_FAULTS = ("clock_freeze", "clock_jump", "clock_strobe", "clock_sync", "leap_second")
DRIFT = "clock_drift"
ONLY_VIRTUAL = ("disk_full", "failed_call")
SHELL_FAULTS = ("bit_rot", "command")
SUPPORTED = (*SHELL_FAULTS, *NETWORK_FAULTS, *PROCESS_FAULTS, POWER_LOSS, *LOAD_FAULTS, *FSYNC_FAULTS, *CLOCK_FAULTS)

EXIT_AFTER_FAILED_SYNC_NS = 5_000_000_000  # an exit within this time is the fault's effect, even after its heal

NO_DRIFT = "libfaketime can't change the rate of a monotonic clock without making it jump"
_REFUSED = {
    ("failed_call",): "only in virtual time can a server be stopped at a system call; set `clock: virtual`",
    ("disk_full",): "in real time a server's writes go straight to the machine's file system; set `clock: virtual`",
    ("lost_writes", "misdirected_read", "read_only", "torn_write"): (
        "a real server's reads and writes go straight to the machine's file system"
    ),
    ("bounded_inbox", "buggify", "less_memory", "slow_cpu"): "it changes a model that only emulated nodes have",
    ("reconnect", "retry_storm"): "it resends open operations, which a real server would apply twice",
    ("request",): "only the clients of emulated systems take single requests",
    ("deliver", "drop", "hold"): "it singles out a message in flight, and real servers exchange packets",
    ("clock_drift",): f"{NO_DRIFT}; clock_sync slews the wall clock alone, and `clock: virtual` has drift",
    ("configure", "upgrade"): "a real server always restarts with the same commands; change its files with `command`",
    ("add_node", "force_quorum", "leave_joint", "members", "remove_node", "repair", "replace_node", "transfer"): (
        "splitbrain has no command for it on this server; give yours to the fault `command`"
    ),
}
REASONS = {fault: reason for faults, reason in _REFUSED.items() for fault in faults}
OTHER_REASON = "its class leaves it out of supported_faults"
TRUE_CLOCK_REASON = (
    "it reads the clock without libc, as Go programs do, so libfaketime does not reach it; set `clock: virtual`"
)
IMAGE_CLOCK_REASON = "the machine's libfaketime can't be loaded into the programs of an image; set `clock: virtual`"

DIFFERENCES = {
    "crash": "It keeps its unsynced writes. Use `power_loss` to lose them, and `kill` to reset its connections.",
    "power_loss": "Each file in its folder, /tmp and /var/tmp reverts to its last sync. `dirsync` covers file names.",
    "kill": "Its kernel closes or resets its connections at once, and refuses new ones until it is back.",
    "pause": "Its processes get SIGSTOP. Its kernel still accepts connections, and acknowledges and buffers data.",
    "half_open": "TCP handshakes fail too.",
    "partition": "A one-way cut stalls TCP in both directions.",
    "slow_fsync": "In real time, writes with `O_SYNC`, `O_DSYNC` or io_uring are unaffected.",
    "failed_fsync": "Every sync call returns `EIO` until the heal, which restarts the server only if it has exited.",
    "leap_second": "`by: smear` needs `clock: virtual`.",
}
"""What a user must know about a fault on a real server, for the reference."""
