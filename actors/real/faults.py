"""Which faults reach real servers, why the others don't, and where a fault differs from its emulated form."""

NETWORK_FAULTS = (
    *("bandwidth", "bursty_loss", "corrupt", "delay", "duplicate", "flapping", "half_open", "jitter", "loss"),
    *("partition", "region_cut", "reorder", "swizzle_clog"),
)
PROCESS_FAULTS = ("crash", "pause", "region_outage", "restart", "restart_loop", "rolling_restart", "wipe")
LOAD_FAULTS = ("hot_key", "slow_client", "surge")
SUPPORTED = (*NETWORK_FAULTS, *PROCESS_FAULTS, *LOAD_FAULTS)

_REFUSED = {
    ("bit_rot", "disk_full", "lost_writes", "misdirected_read", "read_only", "torn_write"): (
        "a real server's reads and writes go straight to the machine's file system"
    ),
    ("bounded_inbox", "buggify", "less_memory", "slow_cpu"): "it changes a model that only emulated nodes have",
    ("reconnect", "retry_storm"): "it resends open operations, which a real server would apply twice",
    ("clock_drift", "clock_freeze", "clock_jump", "clock_strobe", "clock_sync", "leap_second"): (
        "a real server reads the machine's clock"
    ),
    ("failed_fsync", "slow_fsync"): "a real server's syncs go straight to the machine's file system",
    ("configure", "upgrade"): "a real server always restarts with the same commands",
    ("add_node", "force_quorum", "leave_joint", "members", "remove_node", "replace_node", "transfer"): (
        "splitbrain has no command for it on this server"
    ),
}
REASONS = {fault: reason for faults, reason in _REFUSED.items() for fault in faults}
OTHER_REASON = "only built-in faults are known to reach real servers"

_KEEPS_WRITES = "Its processes are killed, so writes that it has not synced survive in the machine's page cache."
_PACKETS = "It applies to IP packets, and TCP hides"
DIFFERENCES = {
    "crash": _KEEPS_WRITES,
    "region_outage": _KEEPS_WRITES,
    "pause": "Its processes get SIGSTOP. Packets wait outside its kernel, so they are not acknowledged either.",
    "half_open": "No TCP handshake or acknowledgement gets through, so connections stall in both directions.",
    "partition": "A cut in one direction stalls a TCP connection in both.",
    "duplicate": f"{_PACKETS} the copies from the program.",
    **dict.fromkeys(("bursty_loss", "corrupt", "loss", "reorder"), f"{_PACKETS} it from the program, except as delay."),
}
"""What a user must know about a fault on a real server, for the reference."""
