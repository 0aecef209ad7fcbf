"""The defaults that have changed. Plans and findings record a number, and keep the defaults that it stands for.

A class always declares today's default, and a row of `CHANGES` says what it was before. `spec/file_model.py`
applies the rows to experiment files, and `plan/earlier_defaults.py` to stored plans that lack a setting.
"""

from functools import lru_cache
from typing import Any, NamedTuple

KEY = "defaults"  # of files and plans
FIRST = 1  # the defaults of all releases up to 0.9.5, which recorded no number
COUNTS_VOTERS = "chaos.controller:Behaviour.first_voters"  # its row in `CHANGES`
STRICT_FOLLOWERS = "chaos.controller:Behaviour.strict_followers"
HEALS_BLOCKS = "experiments.define.plan.schedule:HEALS_BLOCKS"


class Change(NamedTuple):
    """A changed default, or a new setting whose default is a new behaviour."""

    number: int  # the first defaults that have the change
    setting: str  # where it is declared, such as actors.workload:Workload.timeout_ns
    before: Any  # the field's value for lower numbers
    summary: str  # for the reference: the key, and its value before and after


CHANGES: tuple[Change, ...] = (
    Change(
        2,
        "actors.routing:ClientModel.routing",
        None,
        "a workload has a `routing` instead of none, its regions get equal shares of its rate, and without `clients` "
        "an open loop has enough clients instead of 10",
    ),
    Change(
        2,
        "cluster.settings:ClusterSettings.tcp_segments",
        False,
        "`cluster.tcp_segments` is true instead of false: `transport: tcp` splits large messages, and has slow start",
    ),
    Change(
        2,
        "chaos.faults.region_outage:RegionOutage.whole",
        False,
        "`region_outage` on a server crashes its whole region; the draws of one step, as in `[follower, follower]`, "
        "give different servers; and the halves beside a `bridge` are even",
    ),
    Change(
        2,
        "experiments.measure.workloads.register:Register.wrong_compares",
        False,
        "`wrong_compares` of `register` is true instead of false: some compares must fail",
    ),
    Change(
        2,
        "experiments.measure.workloads.programs.keys:KeyedWorkload.values_per_key",
        False,
        "`values_per_key` of the workloads for programs is true instead of false: values repeat across keys, and "
        "`lin-kv` writes 0 and sends compares that must fail",
    ),
    Change(
        2,
        "experiments.measure.workloads.programs.transactions:_Transactions.final_read",
        False,
        "`final_read` of `txn-list-append` and `txn-rw-register` is true instead of false",
    ),
    Change(
        2,
        "actors.programs.program:ProgramSettings.date",
        "2023-11-14T22:13:20",
        "a program's `date` is 2035-01-01 instead of 2023-11-14T22:13:20",
    ),
    Change(
        2,
        "actors.programs.program:ProgramSettings.strict_messages",
        False,
        "a program's `strict_messages` is true instead of false",
    ),
    Change(
        2,
        "experiments.measure.workloads.programs.counters:PnCounter.wide_deltas",
        False,
        "`wide_deltas` of `pn-counter` is true instead of false",
    ),
    Change(
        2,
        "actors.programs.workload:ProgramWorkload.maelstrom_errors",
        False,
        "`maelstrom_errors` of a program's workload is true instead of false",
    ),
    Change(
        2,
        "experiments.measure.workloads.transactions:_WithFinalReads.final_read",
        False,
        "`final_read` of `list-append` and `rw-register` is true instead of false",
    ),
    Change(2, "actors.real.server:RealSettings.keep_files", 0, "a real server's `keep_files` is 64MiB instead of 0"),
    Change(
        2,
        "actors.programs.program:ProgramSettings.shuffle_threads",
        False,
        "a program's `shuffle_threads` is true instead of false",
    ),
    Change(
        3,
        "actors.services.log.settings:BrokerSettings.spread",
        "nodes",
        "a broker's `spread` is regions instead of nodes",
    ),
    Change(
        3,
        "chaos.faults.kill:Kill.refuses",
        False,
        "`refuses` of `kill` is true instead of false: a killed process resets open requests, and refuses new ones",
    ),
    Change(3, "actors.routing:CallModel.routing", None, "a service has a `routing` for its calls instead of none"),
    Change(
        3,
        "chaos.rollout:Rollout.stop",
        "crash",
        "`rolling_restart`, `upgrade` and `configure` drain each server instead of crashing it, and wait until it is "
        "ready again",
    ),
    Change(
        3,
        "chaos.rollout:Rollout.in_order",
        False,
        "`in_order` of these faults is true instead of false: servers go in the order of the list",
    ),
    Change(
        3,
        "actors.protocols.raft.settings:RaftKeywordSettings.like_etcd",
        False,
        "`like_etcd` of `raft` is auto instead of false: with etcd's settings, servers wait for their disk and for a "
        "leader as etcd's do",
    ),
    Change(
        3,
        "cluster.settings:ClusterSettings.private_state",
        (),
        "`cluster.private_state` is unset instead of empty: a run that changes state in a class or a module is "
        "repeated with that state private to each server",
    ),
    Change(
        3,
        "cluster.settings:ClusterSettings.strict_sends",
        False,
        "`cluster.strict_sends` is true instead of false: a bad receiver, reply, value or handler is an error at once, "
        "and a timer with a negative delay fires like one of 0",
    ),
    Change(
        3,
        "actors.real.server:RealSettings.strict_files",
        False,
        "a real server's `strict_files` is true instead of false: a write outside its folder is noticed, `/run` lasts "
        "until its machine crashes, and files get their times when they change",
    ),
    Change(
        3,
        "actors.real.server:RealSettings.strict_fsync",
        False,
        "a real server's `strict_fsync` is true instead of false: no later sync writes the blocks of a failed one, a "
        "server that continues after the error is not restarted, one that exits on a full disk is, and `power_loss` "
        "counts unsynced names",
    ),
    Change(
        3, "actors.real.server:RealSettings.disk_size", 0, "a real server's `disk_size` is 2GiB instead of no limit"
    ),
    Change(
        3,
        "actors.real.server:RealSettings.quote_exceptions",
        False,
        "a real server's `quote_exceptions` is true instead of false: crashes differ by their exception",
    ),
    Change(
        3,
        "actors.real.server:RealSettings.lean_agents",
        False,
        "a real server's `lean_agents` is true instead of false: probes and clients cost less, which changes the "
        "digests of runs in virtual time",
    ),
    Change(
        3,
        "experiments.define.spec.blank_keys:REFUSES_IN_STEPS",
        False,
        "a key without a value in a step of `chaos`, such as `for:`, is an error instead of a warning",
    ),
    Change(
        3,
        "chaos.controller:Behaviour.records_unseen",
        False,
        "a `when` or a `steady_state` that has never held when the run ends is recorded, and the result has a note",
    ),
    Change(
        4,
        "chaos.faults.partition:_KeywordSettings.spares_bystanders",
        False,
        "`spares_bystanders` of `partition` is true instead of false: with `clients: true`, clients whose servers are "
        "in no group join no side",
    ),
    Change(
        4,
        "actors.key_generations:RotatingWorkload.rotate_after",
        "never",
        "`rotate_after` of `set` and `append` is auto instead of never: long runs with `final` replace their keys",
    ),
    Change(
        4,
        "actors.protocols.raft.settings:RaftKeywordSettings.removal_notices",
        False,
        "`removal_notices` of `raft` is auto instead of false: with etcd's settings or stale reads, a removed server "
        "learns of its removal, and a server that is no member refuses requests",
    ),
    Change(
        4,
        "actors.protocols.raft.settings:RaftKeywordSettings.strict_etcd",
        False,
        "`strict_etcd` of `raft` is true instead of false: with etcd's settings, election time-outs last and vary by "
        "at least two heartbeats, and a follower whose window is full gets a new commit index at once",
    ),
    Change(
        4,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.avoid_silent",
        False,
        "`avoid_silent` of `dynamo` is true instead of false: requests go to the fastest replicas that reply, and "
        "with `conflicts: lww` no write is forwarded",
    ),
    Change(
        4,
        "actors.protocols.dynamo.settings:DynamoSettings.speculative_retry_ns",
        0,
        "`speculative_retry` of `dynamo` is unset instead of 0s: a read queries more replicas when a reply is overdue",
    ),
    Change(
        4,
        "actors.node:Actor.longest_wait_ns",
        False,
        "checks of progress allow for a class's `longest_wait_ns`, instead of the settings whose names have a word "
        "such as `timeout` or `lease`",
    ),
    Change(
        4,
        "actors.routing:Routing.heeds_late_errors",
        True,
        "`routing.heeds_late_errors` is false instead of true: an error that arrives after a client's time-out does "
        "not bring the client back to that server",
    ),
    Change(
        4,
        "actors.real.server:RealSettings.error_texts",
        False,
        "a real server's `error_texts` is true instead of false: the error of an operation has the text of the "
        "client's exception after its type",
    ),
    Change(
        4,
        "actors.real.server:RealSettings.distant_exceptions",
        False,
        "a real server's `distant_exceptions` is true instead of false: a crash is shown by its exception, also if "
        "many lines follow that",
    ),
    Change(
        4,
        "actors.programs.program:ProgramSettings.distant_exceptions",
        False,
        "a program's `distant_exceptions` is true instead of false, with the same effect",
    ),
    Change(
        4,
        "actors.real.server:RealSettings.service_names",
        False,
        "a real server's `service_names` is true instead of false: the name of a service resolves to its servers",
    ),
    Change(
        4,
        "actors.real.server:RealSettings.pause_spares_kernel",
        False,
        "a real server's `pause_spares_kernel` is true instead of false: a paused node accepts connections, and "
        "acknowledges data",
    ),
    Change(
        4,
        "chaos.controller:Controller.roles_of",
        "",
        "`leader` and `follower` without `of` mean the only service that has roles and several servers, instead of "
        "any service",
    ),
    Change(
        4,
        "cluster.settings:ClusterSettings.early_sends",
        False,
        "`cluster.early_sends` is true instead of false: what a handler of your class sends before its first write "
        "does not wait for that write",
    ),
    Change(
        4,
        "cluster.fabric:Setup.strict_invariants",
        False,
        "a list that an invariant builds and returns is a list of problems, and a send or a timer in it is an error",
    ),
    Change(
        5,
        "experiments.run.sweep:SHARES_TIMES",
        False,
        "the faults of scenarios have the same times at all points of a sweep, instead of times that follow from each",
    ),
    Change(
        5,
        "experiments.define.spec.scenarios.times:CLEARS_LIMITS",
        False,
        "no small multiple of a scenario's `$delay` is near a `timeout` or a `late_margin`; it was a quarter of the "
        "shortest `timeout`",
    ),
    Change(
        5,
        "experiments.define.spec.scenarios.times:SKIPS_UNUSED",
        False,
        "a setting that a design does not use, such as a cache's `lease`, does not count for a scenario's `$wait`",
    ),
    Change(
        5,
        "experiments.define.spec.scenarios.roles:HITS_BUSIEST",
        False,
        "scenarios hit a sharded system at the server with the most load, instead of the first",
    ),
    Change(
        5,
        "experiments.define.spec.scenarios.cases:RESENDS",
        False,
        "the scenario `packet-loss` runs over TCP, unless the design names its `transport`",
    ),
    Change(
        5,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.forward_lww",
        True,
        "`forward_lww` of `dynamo` is false instead of true: with `conflicts: lww` no write is forwarded to an owner "
        "that may be dead, even without `avoid_silent`",
    ),
    Change(
        5,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.return_ends_probe",
        False,
        "`return_ends_probe` of `dynamo` is true instead of false: after a planned restart, a server is not suspected "
        "for a probe that it missed while it was down",
    ),
    Change(
        5,
        "actors.protocols.raft.settings:RaftKeywordSettings.renew_staleness",
        False,
        "`renew_staleness` of `raft` is true instead of false: heartbeats renew the bound of stale reads",
    ),
    Change(
        5,
        "actors.real.server:RealSettings.pause_interrupts_waits",
        False,
        "a real server's `pause_interrupts_waits` is true instead of false: in virtual time too, a pause ends waits "
        "such as `epoll_wait` with EINTR",
    ),
    Change(
        5,
        "actors.programs.program:ProgramSettings.pause_interrupts_waits",
        False,
        "a program's `pause_interrupts_waits` is true instead of false",
    ),
    Change(
        5,
        "actors.real.server:RealSettings.limits_backlog",
        False,
        "a real server's `limits_backlog` is true instead of false: in virtual time too, a full accept queue drops "
        "the SYNs of other nodes",
    ),
    Change(
        5,
        "actors.real.server:RealSettings.strict_http",
        False,
        "a real server's `strict_http` is true instead of false: an HTTP operation is one attempt at one server, and "
        "only a whole, final reply is its result",
    ),
    Change(
        5,
        "actors.real.redis:RedisSettings.asks_role",
        False,
        "`asks_role` of `redis` is true instead of false: a primary is a leader also if its Sentinel names another",
    ),
    Change(
        5,
        "actors.real.server:RealSettings.unnamed_exceptions",
        False,
        "a real server's `unnamed_exceptions` is true instead of false: a crash is shown by the line above its stack",
    ),
    Change(
        5,
        "actors.programs.program:ProgramSettings.unnamed_exceptions",
        False,
        "a program's `unnamed_exceptions` is true instead of false, with the same effect",
    ),
    Change(
        5,
        "actors.workload:Workload.read_only_functions",
        False,
        "after a reset, clients resend all `read_only_functions` of a workload's class, such as `get`, not only `read`",
    ),
    Change(
        5,
        "actors.client:ClientSettings.catches_up",
        False,
        "clients that are held up across the end of a run or a phase, or a change of the load, lose no due request",
    ),
    Change(
        6,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.forward_lww",
        False,
        "`forward_lww` of `dynamo` is unset instead of false: with `avoid_silent: false`, an owner coordinates each "
        "write that no client has stamped, as up to defaults 4",
    ),
    Change(
        6,
        "actors.protocols.dynamo.settings:DynamoSettings.partitions",
        64,
        "`partitions` of `dynamo` is unset instead of 64, or 256 with `like: cassandra`: from ten servers on, each "
        "token has a partition",
    ),
    Change(
        6,
        "actors.protocols.dynamo.settings:DynamoSettings.tokens",
        16,
        "`tokens` of `dynamo` is unset instead of 16: from ten servers on, `like: cassandra` has 16 instead of 256. "
        "At any size, it also sets `tcp_timeout`, `drop_expired: all`, `exact_each_quorum`, `shadow_round` and "
        "`gossip_settle`",
    ),
    Change(
        6,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.poll_first",
        False,
        "`poll_first` of `dynamo` is true instead of false: from ten servers on, a write is forwarded only to an owner "
        "that has replied in the last second",
    ),
    Change(
        6,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.resume_syncs",
        False,
        "`resume_syncs` of `dynamo` is true instead of false: a server that restarts early in a run still syncs",
    ),
    Change(
        6,
        "actors.protocols.multi_raft.settings:MultiRaftKeywordSettings.spread",
        "nodes",
        "`spread` of `multi-raft` is regions instead of nodes: no region gets a group's majority, if avoidable",
    ),
    Change(
        6,
        "actors.real.server:RealSettings.java_batch",
        False,
        "a real server's `java_batch` is true instead of false: in virtual time, each JVM gets `-Xbatch`",
    ),
    Change(
        6,
        "actors.programs.program:ProgramSettings.java_batch",
        False,
        "a program's `java_batch` is true instead of false",
    ),
    Change(
        6,
        COUNTS_VOTERS,
        False,
        "a learner or a removed server does not count against the default limit on servers that are down",
    ),
    Change(7, HEALS_BLOCKS, False, "`random: {heal: ...}` on a block heals the faults in it that have no end"),
    Change(7, STRICT_FOLLOWERS, False, "`follower` avoids every server that believes that it leads"),
    Change(
        7,
        "experiments.define.spec.removed_workloads:NULL_REMOVES",
        False,
        "in an override, `null` removes an inherited workload instead of resetting its settings",
    ),
    Change(
        7,
        "actors.protocols.raft.settings:RaftKeywordSettings.announce_members",
        False,
        "`announce_members` of `raft` is true instead of false: clients avoid spares and servers that have left",
    ),
    Change(
        7,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.announce_members",
        False,
        "`announce_members` of `dynamo` is true instead of false: clients avoid spares and servers that have left",
    ),
    Change(
        7,
        "actors.real.etcd:EtcdSettings.announce_members",
        False,
        "`announce_members` of `etcd` is true instead of false: clients avoid spares and servers that have left",
    ),
    Change(
        7,
        "cluster.fabric:Setup.awaits_restarts",
        False,
        "a run waits out `restart_within` for a real server that is still restarting at its end, and that time also "
        "runs during a rollout",
    ),
    Change(
        7,
        "actors.real.server:RealSettings.strict_roles",
        False,
        "a real server's `strict_roles` is true instead of false: any reply to `role` that does not say so means that "
        "the server does not lead, and lets `bootstrap` run",
    ),
    Change(
        7,
        "actors.real.server:RealSettings.whole_redirects",
        False,
        "a real server's `whole_redirects` is true instead of false: `follow_redirects` goes to the whole `Location`, "
        "also on the same server, and reads also follow 301 to 303",
    ),
    Change(
        7,
        "actors.real.server:RealSettings.plain_logs",
        False,
        "a real server's `plain_logs` is true instead of false: in virtual time too, logs lose their colour codes, and "
        "a crash is quoted without its banner",
    ),
    Change(
        7,
        "actors.real.server:RealSettings.counts_deletes",
        False,
        "a real server's `counts_deletes` is true instead of false: a power loss counts every file that was deleted or "
        "replaced without a sync of its folder",
    ),
    Change(
        7,
        "actors.programs.program:ProgramSettings.plain_logs",
        False,
        "a program's `plain_logs` is true instead of false, with the same effect",
    ),
    Change(
        7,
        "actors.protocols.dynamo.settings:DynamoKeywordSettings.ask_seeds",
        False,
        "`ask_seeds` of `dynamo` is true instead of false: from ten servers on, one that restarts asks the seeds first",
    ),
    Change(
        8,
        "chaos.faults.bursty_loss:BurstyLoss.keeps_share",
        False,
        "`keeps_share` of `bursty_loss` is true instead of false: bursts exceed `length` if `share` needs that",
    ),
    Change(
        8,
        "actors.real.server:ServerSettings.image_stop_signal",
        False,
        "`image_stop_signal` of `server` is true instead of false: a planned stop sends the image's stop signal",
    ),
    Change(
        8,
        "actors.real.server:ServerSettings.writable_workdir",
        False,
        "`writable_workdir` of `server` is true instead of false: an image's empty working folder is a volume",
    ),
    Change(
        8,
        "actors.real.server:ServerSettings.ready_without_role",
        False,
        "`ready_without_role` of `server` is true instead of false: a server that passes the request `ready` is ready "
        "even if it answers `role` with an error status",
    ),
    Change(
        8,
        "actors.protocols.multi_raft.settings:MultiRaftKeywordSettings.refer_clients",
        False,
        "`refer_clients` of `multi-raft` is true instead of false: without `forward`, a server sends a client on to a "
        "leader that it can't hear",
    ),
)
CURRENT = max((change.number for change in CHANGES), default=FIRST)


def values_at(number: int) -> dict[str, Any]:
    """Setting -> its default at this number, for those that have changed since."""
    latest_first = sorted(CHANGES, key=lambda change: -change.number)
    return {change.setting: change.before for change in latest_first if change.number > number}


def is_on(behaviour: str, number: int) -> bool:
    """Whether these defaults have a behaviour that no field selects, and whose row has False."""
    return bool(values_at(number).get(behaviour, True))


@lru_cache(maxsize=2048)  # each step of a schedule has some 80 keys
def setting_name(kind: type, field: str) -> str:
    """A field's name in `CHANGES`. Subclasses share it, unless they declare the field again."""
    from inspect import get_annotations  # imported late: commands that only list runs need just the numbers

    owner = next((base for base in kind.__mro__ if field in get_annotations(base)), kind)
    return f"{owner.__module__.removeprefix('splitbrain.')}:{owner.__name__}.{field}"


def too_new(number: object) -> str | None:
    """The error for defaults of a later version, whose other keys may be unknown too; else None."""
    if isinstance(number, int) and number > CURRENT:
        return f"it was made with defaults {number}, and this splitbrain knows up to {CURRENT}; upgrade splitbrain"
    return None
