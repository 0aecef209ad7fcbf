"""Words that `splitbrain explain` defines and the glossary leaves out: those of one command, and of textbooks."""

FURTHER_CONCEPTS: dict[str, str] = {
    # runs and the cluster
    "tag": "A name that you give to runs in order to find them again: `splitbrain tag RUN NAME`.",
    "what-changed": "In `list groups`: how a group differs from the previous group of its experiment.",
    "sim": "The simulator, which runs all nodes in one loop and in virtual time. A seed repeats its run exactly.",
    "ray": "The fabric of real processes, with real sockets, disks and time. Choose it with `--fabric ray`.",
    "region": "A location of servers and clients. The latency profile sets the delay of messages between regions.",
    "worker-process": "The process in which a node runs on Ray. With a `density` above 1, several nodes share one.",
    "incarnation": "The number of times that a server has restarted. It is 0 until its first crash.",
    "container": "The Linux namespaces of a real server, with its own address and folder. It is not a sandbox.",
    "probe": "A request that asks a real server whether it is ready, and for its role. It is not in the history.",
    "stepper": "The process that runs a program or a real server in virtual time, one thread at a time.",
    "process": "In a history: one client with one operation at a time. After an unknown outcome a new one replaces it.",
    "mix": "A built-in schedule of random faults, such as `chaos: standard`. `splitbrain list mixes` shows them.",
    "unsynced-write": "A write that no fsync has made durable yet. `power_loss` can lose it, and `kill` keeps it.",
    "invariant": "A condition on the state of nodes that their own code asserts after every handler.",
    "answered": (
        "A request is answered if it gets a valid response before its timeout, even that of a failed compare-and-set. "
        "The metric `availability` is the fraction of such requests."
    ),
    "final-phase": "The end of a run with final reads: faults are healed, the system settles, and every key is read.",
    # causes of an outage
    "silent-server": (
        "A server that neither responds nor refuses the connection, as after a crash or a pause. Its clients wait for "
        "their `timeout` before they try another server."
    ),
    "no-leader-in-reach": "The cluster has a leader with a quorum, but these clients are cut off from it.",
    "too-few-replicas": "Fewer replicas of a key are up than a read or a write must wait for.",
    "too-few-replicas-in-reach": "Enough replicas are up, but these clients are cut off from too many of them.",
    "so-far": "After the length of an outage: it goes on in the next period.",
    # keys of JSON documents that the output calls otherwise
    "side": "In JSON: one design of a comparison, either the baseline or a candidate.",
    "place": "In JSON, and in `--scenario NAME@PLACE`: the target of a scenario's fault, such as the leader.",
    "harm": "In JSON: one kind of impact of a fault, such as lost writes, or failed, stale or slow requests.",
    "marks": "In the JSON of scenarios: the kinds of impact other than downtime, such as lost writes.",
    "served": "In JSON: answered on time, which is at most `late_margin` (1 s by default) later than without faults.",
    "wait": "In JSON keys such as `wait_ms`: latency.",
    # searches
    "pattern": "A short sequence of faults, such as a failover, from which a hunt of real servers builds its runs.",
    "theme": "A set of adversaries that a hunt uses together in one run.",
    "calm": "The recovery phase at the end of a hunt's run, in which no new fault starts.",
    "order": "In files, options and JSON: an interleaving.",
    "interleaving": (
        "The sequence in which messages arrive, timers fire and nodes restart. A hunt draws "
        "interleavings at random, and `explore` tries all of them within bounds."
    ),
    "counterexample": "A run in which a check fails. A search shrinks it, and saves it as a finding.",
    "trace": "The events that led to a failed check, or the spans of a request that `splitbrain trace` exports.",
    "shrinking": "Removing faults, operations and time from a counterexample for as long as it still fails.",
    "mystery": "An exercise that shows how a mutant fails, and asks you to name its bug.",
    # replication
    "quorum": (
        "The number of servers that must respond before an operation counts. Any two majorities share a server. "
        "Dynamo's quorums need not: with R + W <= N, or with a sloppy quorum, a read can miss a write."
    ),
    "leader": "The server that orders all writes. In Raft, the others elect a new one when they stop hearing from it.",
    "election": "The choice of a leader by a majority. A server starts one when its election timeout expires.",
    "term": (
        "A number that counts elections in Raft. Each term has at most one leader. A server adopts any higher term "
        "that it sees, so an old leader learns that it was replaced."
    ),
    "log": "The list of commands that a server has accepted, in order. Servers with the same log hold the same data.",
    "commit": "A command is committed once a majority has it on disk. It is then never lost, and can be acknowledged.",
    "lease": (
        "A short time in which a leader assumes that there is no other leader, and serves reads alone. This is "
        "correct only while the clocks run at about the same speed."
    ),
    "snapshot": (
        "The data as of one position in the log. It replaces all earlier commands, and is sent to a server that is "
        "far behind."
    ),
    "learner": "A server that receives the log but has no vote. A new member is a learner until it has caught up.",
    "witness": "A server that votes but stores no data. It makes a majority possible if two sites hold the copies.",
    "replica": "One of the servers that hold a copy of the same data. Dynamo keeps N replicas of each key.",
    "preference-list": "The servers that should hold a key, in ring order. Later ones replace any that are down.",
    "hinted-handoff": "A server accepts a write for a server that is down, and delivers it when that server is back.",
    "read-repair": "A read that finds old copies sends them the newest value, so keys that are read often stay fresh.",
    "anti-entropy": (
        "Servers compare trees of hashes in the background, and exchange the keys that differ. This repairs keys "
        "that nobody reads."
    ),
    "tombstone": "The record of a delete. It must stay until every replica has seen it, or the old value comes back.",
    "siblings": "Values of one key that were written concurrently. The store keeps all; the next writer merges them.",
    "gossip": "Each server repeatedly sends what it knows to a few others, so that all know it after a few rounds.",
}
