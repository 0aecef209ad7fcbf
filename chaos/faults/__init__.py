"""The faults that a schedule can name, one file each. Read `chaos/fault.py` first; `delay.py` is a short example.

To add a fault, write its file here and add a line to FAULTS. No other code needs its name. Choose its base class:

- A `LinkFault` acts on links. It implements `rule`, which returns a `LinkRule`, and `detail`. See `loss.py`.
- A `NodeFault` acts on a node's disk, clock or CPU. It implements `impairments` and `detail`. See `slow_cpu.py`.
- Any other `Fault` implements `inject`, which calls the primitives of `Control` and returns the heal. See `pause.py`.

The class's docstring becomes its entry in `explain` and in the reference. Its fields are its settings, and each needs a
comment. The detail enters a run's digest, so if you change it, raise `REVISION` in `experiments/define/revision.py`.
The class attributes, which `chaos/fault.py` documents, describe the fault to the rest of splitbrain:

- `effects` tells hunts what the fault does to messages and nodes; write `()` if it does nothing to them. Traits such as
  `takes_down` and `loses_requests` inform the controller and the checkers. Start from those of the most similar fault.
- `acts_like` names the faults whose primitives it calls; `FAULT_OF` in `cluster/real_primitives.py` gives the one for
  each impairment. A system that refuses one of these faults also refuses yours.
- `wording` (`cluster/fault_description.py`) holds the title of its periods, its sentences in a trace, and its marks in
  the report. Check the sentence for its end too, which `noun` or `ends` changes. Without a wording, these follow from
  what the injection did. Views read only the wording and the record, and a test fails if one spells a fault's name.

Then write its tests, and run `make docs`:

1. Append a `Case` to `ALONE` in `benchmarks/fault_effects.py`, or to `PROCESS` if the fault stops nodes, or to `LOAD`.
   A case has example settings without `nodes`, a measure from that file, and the expected value with its tolerance.
   `tests/chaos/test_conformance.py` then measures the effect and the heal.
2. `tests/chaos/test_what_is_hit.py` tries each form of target. If the fault affects links but is no `LinkFault`, state
   in `meant` there which links it should hit.
3. If it stops, pauses or cuts off nodes, add it to `tests/experiments/hunt/test_declared_faults.py`.
4. Run these tests, and also `tests/chaos/test_wordings.py` and `tests/servers/test_supported_faults.py`.
"""

from splitbrain.actors.lazy_table import LazyTable
from splitbrain.chaos.fault import Fault

FAULTS: LazyTable[type[Fault]] = LazyTable(
    __name__,
    {
        "add_node": "add_node:AddNode",
        "bandwidth": "bandwidth:Bandwidth",
        "bit_rot": "bit_rot:BitRot",
        "bounded_inbox": "bounded_inbox:BoundedInbox",
        "buggify": "buggify:Buggify",
        "bursty_loss": "bursty_loss:BurstyLoss",
        "clock_drift": "clock_drift:ClockDrift",
        "clock_freeze": "clock_freeze:ClockFreeze",
        "clock_jump": "clock_jump:ClockJump",
        "clock_strobe": "clock_strobe:ClockStrobe",
        "clock_sync": "clock_sync:ClockSync",
        "command": "command:Command",
        "configure": "configure:Configure",
        "corrupt": "corrupt:Corrupt",
        "crash": "crash:Crash",
        "delay": "delay:Delay",
        "deliver": "deliver:Deliver",
        "disk_full": "disk_full:DiskFull",
        "drop": "drop:Drop",
        "duplicate": "duplicate:Duplicate",
        "failed_call": "failed_call:FailedCall",
        "failed_fsync": "failed_fsync:FailedFsync",
        "flapping": "flapping:Flapping",
        "force_quorum": "force_quorum:ForceQuorum",
        "half_open": "half_open:HalfOpen",
        "hold": "hold:Hold",
        "hot_key": "hot_key:HotKey",
        "jitter": "jitter:Jitter",
        "kill": "kill:Kill",
        "leap_second": "leap_second:LeapSecond",
        "leave_joint": "leave_joint:LeaveJoint",
        "less_memory": "less_memory:LessMemory",
        "loss": "loss:Loss",
        "lost_writes": "lost_writes:LostWrites",
        "members": "members:Members",
        "misdirected_read": "misdirected_read:MisdirectedRead",
        "partition": "partition:Partition",
        "pause": "pause:Pause",
        "power_loss": "power_loss:PowerLoss",
        "read_only": "read_only:ReadOnly",
        "reconnect": "reconnect:Reconnect",
        "region_cut": "region_cut:RegionCut",
        "region_outage": "region_outage:RegionOutage",
        "remove_node": "remove_node:RemoveNode",
        "reorder": "reorder:Reorder",
        "repair": "repair:Repair",
        "replace_node": "replace_node:ReplaceNode",
        "request": "request:Request",
        "reset": "reset:Reset",
        "restart": "restart:Restart",
        "restart_loop": "restart_loop:RestartLoop",
        "retry_storm": "retry_storm:RetryStorm",
        "rolling_restart": "rolling_restart:RollingRestart",
        "slow_client": "slow_client:SlowClient",
        "slow_cpu": "slow_cpu:SlowCpu",
        "slow_fsync": "slow_fsync:SlowFsync",
        "surge": "surge:Surge",
        "swizzle_clog": "swizzle_clog:SwizzleClog",
        "torn_write": "torn_write:TornWrite",
        "transfer": "transfer:Transfer",
        "upgrade": "upgrade:Upgrade",
        "wipe": "wipe:Wipe",
    },
)
