"""What checkers and metrics know of a kind of fault. Fault classes declare it; `plan/fault_traits.py` reads them."""

from functools import partial

import msgspec


class FaultTraits(msgspec.Struct, frozen=True, kw_only=True):
    """A copy of the attributes of a `Fault` class, which documents them. The defaults describe an unknown fault."""

    delays_work: bool = True
    loses_requests: bool = True
    repeats_messages: bool = False
    loses_saved_data: bool = False
    stops: bool | None = None  # None: it may or may not stop a node
    takes_down: bool = False
    is_momentary: bool = False
    stays: bool = False
    cuts: bool = True
    is_command: bool = False  # whether it sends the servers an operator's request
    is_rollout: bool = False  # whether it restarts servers one by one
    is_on_links: bool = False
    is_intermittent: bool = False
    is_plain_outage: bool = False
    only_stops: bool = False
    splits_network: bool = False
    mutes_nodes: bool = False
    keeps_restarting: bool = False
    only_adds_servers: bool = False
    drifts_clocks: bool = False
    stretches_work: bool = False

    @property
    def keeps_down(self) -> bool:
        """Whether it stops its nodes, and no others, exactly until the heal."""
        return self.is_plain_outage and bool(self.stops)

    @property
    def delays_replication(self) -> bool:
        """Whether it may keep a write from a replica; a drifting clock only shifts timers."""
        return self.delays_work and not self.drifts_clocks


_known = partial(FaultTraits, stops=False)
_BUILT_IN = {
    ("add_node",): _known(stays=True, is_command=True, only_adds_servers=True, cuts=False),
    ("bandwidth", "bursty_loss", "corrupt"): _known(is_on_links=True),
    ("bit_rot", "failed_fsync", "misdirected_read", "region_outage", "torn_write"): _known(stops=True, takes_down=True),
    ("bounded_inbox", "swizzle_clog"): _known(),
    ("buggify",): _known(cuts=False),
    ("clock_drift",): _known(drifts_clocks=True, stretches_work=True, cuts=False),
    ("clock_freeze", "clock_jump", "clock_strobe", "clock_sync"): _known(delays_work=False, cuts=False),
    ("configure", "upgrade"): _known(stops=True, stays=True, is_rollout=True),
    ("crash", "restart"): _known(stops=True, takes_down=True, is_plain_outage=True, only_stops=True),
    ("delay", "jitter", "reorder"): _known(is_on_links=True, loses_requests=False),
    ("disk_full", "hot_key", "less_memory", "read_only", "retry_storm", "slow_client", "surge"): _known(cuts=False),
    ("duplicate",): _known(is_on_links=True, repeats_messages=True, delays_work=False, loses_requests=False),
    ("flapping", "loss"): _known(is_on_links=True, is_intermittent=True),
    ("force_quorum", "leave_joint", "members", "transfer"): _known(is_momentary=True, is_command=True, cuts=False),
    ("half_open",): _known(mutes_nodes=True),
    ("leap_second",): _known(drifts_clocks=True, delays_work=False, cuts=False),
    ("lost_writes",): _known(stops=True, loses_saved_data=True),
    ("partition", "region_cut"): _known(splits_network=True),
    ("pause",): _known(takes_down=True, is_plain_outage=True, stretches_work=True),
    ("reconnect",): _known(is_momentary=True, cuts=False),
    ("remove_node",): _known(takes_down=True, stays=True, is_command=True, cuts=False),
    ("replace_node",): _known(stays=True, is_command=True, cuts=False),
    ("restart_loop",): _known(stops=True, takes_down=True, keeps_restarting=True),
    ("rolling_restart",): _known(stops=True, is_rollout=True),
    ("slow_cpu",): _known(stretches_work=True, loses_requests=False, cuts=False),
    ("slow_fsync",): _known(loses_requests=False, cuts=False),
    ("wipe",): _known(stops=True, takes_down=True, is_plain_outage=True, loses_saved_data=True),
}

TRAITS_BY_NAME = {fault: traits for faults, traits in _BUILT_IN.items() for fault in faults}
"""The traits for a record that has got none from a plan. New faults need no row."""
UNKNOWN = FaultTraits()
