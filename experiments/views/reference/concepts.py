"""The concepts that a newcomer meets, by topic: docs/reference/glossary.md, and a part of `splitbrain explain`."""

CONCEPTS: dict[str, dict[str, str]] = {
    "Experiments and runs": {
        "experiment": (
            "A YAML file that names a cluster, a system, a workload, the faults to inject and what must hold. "
            "`splitbrain list experiments` shows the built-in ones."
        ),
        "run": (
            "One execution of an experiment, with one variant and one seed. Its folder holds the plan, the record and "
            "the verdicts."
        ),
        "group": (
            "All runs that one command started together; `@last-group` names the latest. A group of users is the "
            "clients of one region and workload that call one function."
        ),
        "design": "A variant at one point of the matrix: a column in the table of periods or of harms.",
        "scenario": (
            "What happens to each design: a named schedule, or overrides, under `scenarios`. Screens call a scenario "
            "with faults a failure."
        ),
        "place": "Where a scenario's fault is injected, such as the leader, a region or a link.",
        "harm": (
            "One way in which some users fared worse than without a fault: a failed check, lost writes, or failed, "
            "stale or slow requests."
        ),
        "period": (
            "The time from one beginning or end of a fault, or change of load, until the next. A screen of one or two "
            "designs says what was counted in each."
        ),
        "marks": "In the JSON of scenarios: a cell's kinds of harm other than downtime, such as lost writes.",
        "what-changed": "In `list groups`: how a group differs from the previous group of its experiment.",
        "variant": (
            "A named version of an experiment that changes some of its settings, under `variants`. All variants run "
            "with the same seeds."
        ),
        "seed": (
            "The number from which everything random in a run is drawn. On the simulator the same file and seed give "
            "the same run, bit for bit."
        ),
        "plan": (
            "The settings of one run with every default filled in. It is stored as plan.json, and can be run again."
        ),
        "digest": "A hash of everything that happened in a simulated run. Two runs with the same digest were the same.",
        "store": "The folder that holds the runs: `runs` by default. Commands take another from `--store` or "
        "SPLITBRAIN_STORE; Python functions such as `run` and `simulate` only from their argument `store`.",
        "tag": "A name that you give to runs, to find them again: `splitbrain tag RUN NAME`.",
        "sweep": "Runs of one experiment over a grid of settings and seeds, started by `splitbrain sweep`.",
        "side": "One of the sets of runs in a comparison, such as those of a variant, a group or a tag.",
        "baseline": (
            "In a comparison, the side that all others are compared with: the first, unless `--baseline` is given."
        ),
    },
    "The cluster": {
        "fabric": "Where a run executes: `sim`, the simulator with virtual time, or `ray`, real processes and sockets.",
        "sim": ("The simulator: one loop runs all nodes, in virtual time. The same file and seed give the same run."),
        "ray": "The fabric of real processes, with real sockets, disks and time. Choose it with `--fabric ray`.",
        "node": "A server (n1, n2, ...) or a pool of clients (c1, ...), with its own clock, disk and network links.",
        "region": "A location of servers and clients. The latency profile says how long messages take between two.",
        "host": "The process that nodes live in, on Ray. With a density above 1 several nodes share one.",
        "system": "The code that the servers run: a built-in one such as raft or dynamo, or one of your own.",
        "service": "One of several systems of a file that call one another, by its name under `services`.",
        "actor": "The state machine on one node. It reacts to messages and timers, one at a time, in its handlers.",
        "event": "A record that a node emits for checkers and metrics, such as a change of role. No node receives it.",
        "incarnation": "The number of times that a server has restarted: 0 until its first crash.",
        "program": "A node in any language that speaks Maelstrom's protocol. Its servers are called n0, n1, ...",
        "real-server": (
            "An unmodified server such as etcd, whose packets pass through the emulated network. It runs on Ray, or "
            "with `clock: virtual` on the simulator."
        ),
        "container": "The Linux namespaces of a real server, with its own address and folder. It is not a sandbox.",
        "probe": "A call that asks a real server whether it is ready, and for its role. It is not in the history.",
        "virtual-time": "The simulator's clock. It jumps to the next event, so waiting costs no real time.",
        "stepper": "The process that runs a program or a real server in virtual time, one thread at a time.",
    },
    "Clients": {
        "workload": "What the clients do: which operations they send, on which keys, and at what rate.",
        "operation": (
            "One request of a client, such as a read or a write, from its call to its answer. It ends as ok, failed or "
            "unknown."
        ),
        "history": "All operations of a run, with the times of their calls and answers. Most checkers read only this.",
        "process": "One client with one operation at a time. After an unknown outcome a new process replaces it.",
        "open-loop": "Clients with a rate: operations arrive whatever the system does, as from many users.",
        "closed-loop": (
            "Clients without a rate: each waits for its answer before it sends the next request. In an outage they "
            "send less, so their availability is the share of the time in which they were served."
        ),
    },
    "Faults and schedules": {
        "fault": "A failure that is injected on purpose, such as a crash, a partition or a slow disk.",
        "schedule": "The steps under `chaos`: which faults are injected, when, and for how long.",
        "step": (
            "One entry of a schedule: a fault with its start and its end. In a replay: one call of a node's handler."
        ),
        "target": "The nodes that a fault hits: a name such as n1, a region, or a word such as leader or minority.",
        "heal": "To end a fault, by its step's `for` or `until`: a partition is removed, a crashed server restarts.",
        "mix": (
            "A built-in schedule of random faults, such as `chaos: standard`. In a workload, the key `mix` gives each "
            "function's share of the operations."
        ),
        "fault-model": "The faults that a system claims to survive. A mix stays within it unless the file allows more.",
        "unsynced-write": "A write that no fsync has made durable yet. `power_loss` can lose it, and `kill` keeps it.",
        "final-reads": "Reads of every key after all faults are healed, if a file asks about losses or has `final`.",
    },
    "Results": {
        "check": (
            "A test of one guarantee, such as linearizability, on the record of a run. The code that makes it is a "
            "checker, named under `check`."
        ),
        "verdict": (
            "The result of a check: passed, failed, or unknown if the run can't decide it. Files and JSON say `valid` "
            "and `invalid` for the first two."
        ),
        "answered": (
            "A request is answered if it gets a valid reply before its timeout, even a failed compare-and-set. The "
            "metric `availability` is the share of such requests."
        ),
        "served": "A request is served if it is answered at most `late_margin` (1 s by default) later than usual.",
        "downtime": (
            "How long the worst-hit group of users was not served, weighted by the share of its requests. If a third "
            "of them fail for 9 s, `downtime_ms` is 3 s."
        ),
        "latency": (
            "The time until a request is answered. Metrics such as `latency_p99_ms` leave unanswered requests out. "
            "Upper limits on percentiles, charts and comparisons of users count them as the slowest."
        ),
        "wait": "Latency, in JSON keys such as `wait_ms`.",
        "strip": "A small chart of when some users' requests failed, or were refused, stale or slow.",
        "anomaly": "A named kind of violation, such as a stale read or a lost update.",
        "invariant": "A condition on the state of nodes that their own code asserts after every handler.",
        "metric": "A value measured in a run, such as latency_p99_ms. `splitbrain list metrics` shows them all.",
        "expectation": (
            "A line under `expect`, such as availability >= 95%. It must hold in every run that it is about."
        ),
        "claim": "A statement about distributed systems, with an experiment that measures whether it is true.",
    },
    "Searching for bugs": {
        "hunt": "A search through seeds, fault schedules, orders and settings for a run in which a check fails.",
        "adversary": "A part of a hunt that times its faults by what the system does, such as just after an election.",
        "pattern": "A short sequence of faults, such as a failover, from which a hunt of real servers builds its runs.",
        "theme": "A set of adversaries that a hunt uses together in one run.",
        "calm": "The last phase of a hunt's run, in which no new fault starts, so that the system can recover.",
        "order": (
            "A run as a list of single steps: which message arrives next, which timer fires, who restarts. A hunt "
            "draws orders, and `explore` tries all of them within bounds."
        ),
        "finding": "A failing run that a search has found, and the file in which it is saved.",
        "counterexample": "An experiment file that reproduces a failure which a hunt has found.",
        "shrinking": "Removing faults, operations and time from a counterexample for as long as it still fails.",
        "story": "The steps that led to a failure, as `hunt` and `replay` print them.",
        "mutant": "A system with a deliberate bug. Mutants show whether the checkers and the hunt find real mistakes.",
        "mystery": "An exercise that shows how a mutant fails, and asks you to name its bug.",
    },
    "Replication": {
        "quorum": (
            "The number of servers that must answer before an operation counts. Any two majorities share a server, but "
            "Dynamo's quorums need not: with R + W <= N, or with a sloppy quorum, a read can miss a write."
        ),
        "leader": (
            "The server that currently decides for all. In Raft every write goes through it; when it falls silent, the "
            "others elect a new one."
        ),
        "election": (
            "The servers choose a leader by majority. It begins when a server has heard no leader for its election "
            "time-out."
        ),
        "term": (
            "A number that counts elections in Raft, at most one leader in each. A server that hears of a higher term "
            "follows it, so that an old leader learns that it was replaced."
        ),
        "log": "The list of commands that a server has taken, in order. Servers with the same log hold the same data.",
        "commit": (
            "A command is committed once a majority has it on disk. From then on it is never lost, and the client may "
            "get its acknowledgement."
        ),
        "lease": (
            "For a short time a leader may assume that no other one leads, and answer reads alone. That is right only "
            "while clocks run at about the same speed."
        ),
        "snapshot": (
            "The data as of one position in the log, which replaces all commands before it. A server that is far "
            "behind is sent a snapshot."
        ),
        "learner": (
            "A server that receives the log but has no vote. New members begin as one, until they have caught up."
        ),
        "witness": (
            "A server that votes but stores no data. It makes a majority possible where two sites hold the copies."
        ),
        "replica": (
            "One of the servers that hold a copy of the same data. A store of the Dynamo kind keeps N of them for each "
            "key."
        ),
        "preference-list": (
            "The servers that should hold a key, nearest on the ring first. If some are down, others replace them."
        ),
        "hinted-handoff": (
            "A server takes a write on behalf of one that is down, and hands it over when that one is back."
        ),
        "read-repair": (
            "A read that finds old copies sends them the newest value. It keeps keys fresh that are read often."
        ),
        "anti-entropy": (
            "Servers compare trees of hashes in the background, and exchange only what differs. It finds what no read "
            "has repaired."
        ),
        "tombstone": "The mark of a delete. It must stay until every copy has seen it, or the old value comes back.",
        "siblings": (
            "Values of one key that were written at the same time, neither knowing of the other. The store keeps both, "
            "and the next writer merges them."
        ),
        "gossip": "Each server repeatedly sends what it knows to a few others. News reaches all within a few rounds.",
    },
}
"""Topic -> name -> at most two sentences. Names are written with dashes."""
