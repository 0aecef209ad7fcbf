"""The terms that the manual uses, by topic: docs/reference/glossary.md, and a part of `splitbrain explain`.

Each word has one meaning. Words that a reader knows from the field, or needs for one command, are in
`further_concepts.py`.
"""

CONCEPTS: dict[str, dict[str, str]] = {
    "Experiments and runs": {
        "experiment": (
            "A YAML file that names a cluster, a system, a workload, the faults to inject and what must hold. "
            "`splitbrain list experiments` shows the built-in ones."
        ),
        "run": (
            "One execution of an experiment, with one design and one seed. Its folder holds the plan, the history and "
            "the results."
        ),
        "group": "All runs that one command started together. `@last-group` names the latest group.",
        "design": (
            "A system with its settings, such as Raft with five servers. Each variant, each combination of a matrix "
            "or sweep, and each set of runs in a comparison is a design."
        ),
        "variant": (
            "A named design under `variants`, which changes some settings of the experiment. All variants run with "
            "the same seeds."
        ),
        "scenario": (
            "A named schedule or change of settings under `scenarios`, such as the crash of one server. Every design "
            "runs once under each scenario."
        ),
        "sweep": "The runs of one experiment for every combination of some settings, started by `splitbrain sweep`.",
        "seed": (
            "The number from which everything random in a run is drawn. On the simulator, the same file and seed give "
            "exactly the same run."
        ),
        "plan": "The settings of one run with every default filled in. It is stored as plan.json and can be run again.",
        "digest": "A hash of everything that happened in a simulated run. Two runs with the same digest are identical.",
        "store": (
            "The folder that holds the runs, `runs` by default. Commands take another from `--store` or "
            "SPLITBRAIN_STORE; Python functions such as `run` take it only from their argument `store`."
        ),
    },
    "The cluster": {
        "fabric": (
            "What executes a run: `sim`, the deterministic simulator, or `ray`, which uses real processes, sockets "
            "and time. `--fabric` chooses it."
        ),
        "virtual-time": "The simulator's clock. It jumps to the next event, so waiting costs no real time.",
        "node": "A server (n1, n2, ...) or a client node (c1, c2, ...), with its own clock, disk and network links.",
        "system": "The code that the servers run: a built-in one such as raft or dynamo, or one of your own.",
        "service": "One of several systems in an experiment that call one another. They are named under `services`.",
        "actor": "The state machine on one node. Its handlers react to messages and timers, one at a time.",
        "event": "A record that a node emits for checkers and metrics, such as a change of role. No node receives it.",
        "program": "A node in any language that speaks Maelstrom's protocol. Its servers are called n0, n1, ...",
        "real-server": (
            "An unmodified server such as etcd, whose packets pass through the emulated network. It runs on Ray, or "
            "with `clock: virtual` on the simulator."
        ),
    },
    "Clients": {
        "workload": "What the clients do: which requests they send, for which keys, and at what rate.",
        "operation": (
            "One request of a client, such as a read or a write, together with its response. Its outcome is ok, fail "
            "or unknown."
        ),
        "history": "All operations of a run, with the times of their requests and responses.",
        "client-group": (
            "The clients of one region and workload that call one function, such as the readers in Europe. A "
            "comparison evaluates each client group separately."
        ),
        "open-loop": "Clients with a `rate`. They send requests at that rate, even while the system does not respond.",
        "closed-loop": (
            "Clients without a `rate`. Each waits for a response before it sends its next request. They send little "
            "in an outage, so their availability is measured in time rather than in requests."
        ),
    },
    "Faults and schedules": {
        "fault": "A failure that is injected on purpose, such as a crash, a partition or a slow disk.",
        "schedule": "The steps under `chaos`, which say which faults are injected, when, and for how long.",
        "step": "One entry of a schedule, usually a fault with its start and its duration.",
        "target": "The nodes that a fault affects: a name such as n1, a region, or a word such as leader or minority.",
        "heal": "To end a fault. For example, a partition is removed, or a crashed server restarts.",
        "fault-model": (
            "The faults that a system claims to survive. Built-in random schedules, such as `chaos: standard`, stay "
            "within it unless the file allows more."
        ),
        "final-reads": (
            "Reads of every key after all faults are healed, which show whether writes were lost. A run makes them "
            "if its file has `final`, or a check or an expectation about lost data."
        ),
    },
    "Results": {
        "check": (
            "A test of one guarantee, such as linearizability, on a finished run. It passes, fails, or is unknown if "
            "the run cannot decide it. Files and JSON say `valid` and `invalid` for the first two."
        ),
        "anomaly": "A named kind of violation that a check finds, such as a stale read or a lost update.",
        "metric": "A value measured in a run, such as `latency_p99_ms`. `splitbrain list metrics` shows them all.",
        "expectation": "A line under `expect`, such as `availability >= 95%`. A run that misses one is not ok.",
        "period": (
            "The time from one start or end of a fault, or one change of load, until the next. The output of a run "
            "describes each period."
        ),
        "timeline": "A chart that shows when requests failed, or were refused, stale or slow.",
        "failed": (
            "A request has failed if it got no valid response, for example after a timeout. It may still have taken "
            "effect. The metric `failed` counts these requests."
        ),
        "outage": (
            "A time in which some clients got no response at all. The total outage is the metric `no_answers_ms`, "
            "and the longest outage is `longest_outage_ms`."
        ),
        "downtime": (
            "Time weighted by the fraction of requests that failed or were too late, for the clients that were "
            "affected most. If a third of their requests fail for 9 s, `downtime_ms` is 3 s."
        ),
        "latency": (
            "The time from when a request was scheduled until its response. Metrics such as `latency_p99_ms` leave out "
            "failed requests; an upper limit on a percentile counts them as the slowest."
        ),
        "error-budget": (
            "The fraction of requests that an expectation allows to be bad. `availability >= 98%` has a budget of 2%."
        ),
    },
    "Comparisons": {
        "baseline": "The design that the others are compared with. It is the first, unless `--baseline` names another.",
        "candidate": "A design that is compared with the baseline.",
        "threshold": "The smallest change of a metric that a comparison counts as a regression or an improvement.",
        "regression": (
            "A check that only the candidate fails, or a metric in which it is worse than the baseline by more than "
            "the threshold and more than chance explains."
        ),
        "improvement": "The opposite of a regression: a check or a metric in which the candidate is better.",
        "verdict": "The conclusion of a comparison, such as better, worse, a trade-off, or undecided.",
        "gate": (
            "The decision of `compare --fail-on`, which sets the exit code. A gate passes, fails, or is undecided if "
            "the runs cannot rule out a regression."
        ),
    },
    "Searching for bugs": {
        "hunt": "A search through seeds, schedules, interleavings and settings for a run in which a check fails.",
        "adversary": (
            "A part of a hunt that times its faults by what the system does, for example just after an election. "
            "`splitbrain list adversaries` shows them."
        ),
        "finding": "The file in which a search saves a counterexample. `splitbrain replay` repeats the failing run.",
        "mutant": (
            "A built-in system with a deliberate bug, which tests whether checkers and hunts find real mistakes. "
            "`splitbrain list mutants` shows them."
        ),
        "claim": "A statement about distributed systems, with an experiment that measures whether it is true.",
    },
}
