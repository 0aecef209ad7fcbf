"""Technical terms and column headers, in at most two plain sentences each, for `splitbrain explain NAME`."""

from splitbrain.experiments.views.reference.concepts import CONCEPTS

TERMS: dict[str, str] = {
    **{name: meaning for concepts in CONCEPTS.values() for name, meaning in concepts.items()},
    # clients and checkers
    "valid": "A checker's verdict: this run keeps the guarantee. Another seed or fault may still break it.",
    "invalid": "A checker's verdict: this run breaks the guarantee. The reason names the evidence.",
    "passed": "The check found no violation in this run, or the expectation is true. Files and JSON say `valid`.",
    "failed-as-expected": "The check found a violation, and the file's `expect` says that it should. The run stays ok.",
    "passed-unexpectedly": "The file expects the check to fail, but it found no violation. The run is not ok.",
    "holds": "The expectation is true of this run, or the measurement agrees with the claim.",
    "violated": "The expectation is false for this run, or a check failed.",
    "disagrees": "The measurement contradicts a text's claim. The experiment's file gives the reason.",
    "connection-refused": (
        "An operation's error: every server that it tried was killed or was draining, so it was certainly not done. "
        "It counts as unanswered."
    ),
    "connection-reset": (
        "An operation's error: its server's process ended before the answer, so it is unknown whether it was done. "
        "A `retry` sends it to another server."
    ),
    "cas": "Compare and set: a write that takes effect only if the key still has the expected value.",
    "stale": "Out of date: a stale read misses a write that was acknowledged before the read began.",
    "zones": (
        "A fast test of linearizability for registers whose written values are all unique. A value's zone is the "
        "time span set by its write and its reads, and the test looks for zones that conflict."
    ),
    "suspects": "The possible bugs of a mystery. Check your choice with `splitbrain mystery --answer NAME`.",
    # column headers
    "unknown": (
        "Of operations: they timed out, or ended with an error such as call-failed, so it is unknown whether they were "
        "done. Of verdicts: this run can't decide it."
    ),
    "unsent": (
        "Operations that were never sent: all clients were busy until the time-out had passed. More clients or a "
        "lower rate would help."
    ),
    "failed": (
        "Of requests, on a screen: they got no answer, as after a timeout, so they may have been done or not. The "
        "metric `failed` counts them. Of a check: it found a violation, for which files and JSON say `invalid`."
    ),
    "recovered-after": "For each fault: the time from its start until the service worked again and kept working.",
    "before": "The phase just before a fault.",
    "during": "The phase from a fault's injection to its heal.",
    "after": "The phase just after a fault's heal.",
    "ops-unanswered": "Operations that were under way during a fault and got no answer, or an error such as busy.",
    "result": "Whether a check or an expectation passed, failed or is unknown.",
    "details": "Why a check failed, how many operations or events it checked, or the value that was measured.",
    "checks-that-did-not-pass": "Checks and expectations that failed or are unknown, each with one run and its reason.",
    "recovery": "For each fault: the time from its start until the service worked again and kept working.",
    "messages-hit": "How many messages a fault dropped, delayed, duplicated or corrupted.",
    "unanswered": "Operations that were under way during a fault and got no answer, or an error such as busy.",
    "hit": "The servers that a fault hit. For a partition: its sides, with a bar between them.",
    "median": "The middle value: half of the values are smaller, and half are larger.",
    "clients": "The region that the clients of this line are in; `all` is every client together.",
    "clients-in": "The region that the clients of this line are in; `all` is every client together.",
    "range": "The lowest and the highest value over the seeds. `3 of 8 runs` means that only three have a value.",
    "steady-state": "The time from the end of the warm-up to the first fault.",
    "runs": "How many runs there are.",
    "runs-ok": "How many of the runs are ok: all that the file expects holds, and all other checks passed.",
    "what-broke": "Checks that did not pass and expectations that do not hold, each with one run and its reason.",
    "not-valid": "The checks that failed or are unknown in this run.",
    "judged": "A checker or an expectation of the file.",
    "because": "The reason for the outcome: the operations that contradict each other, or how many were checked.",
    "on": "The fabric that the run took place on: sim or ray.",
    "when": "In a list of runs, the local time at which the run began.",
    "what-users-got": "What the clients of a run saw in each period: failures, slow answers and stale reads.",
    "tags": "Names that you gave to the run.",
    "measured": "The median of the metric over the runs.",
    "says": "The claim or the statement, in short.",
    "claimed-statements": "How many of the statements that a claim's text makes hold. Our own are not counted.",
    "question": "What a chapter of the course answers with its experiment.",
    "holds-if": "What the measured value must be for the statement to hold: a value with its tolerance, or a bound.",
    "value": "The value of the metric, with its unit.",
    "what-is-measured": "What the metric of this expectation counts.",
    "check-or-expectation": "A checker or an expectation that applies to runs of both sides.",
    "other-voters": "The regions of the voters beside the leader.",
    "simulated": (
        "For a run: the virtual time that passed, shown after the real time that it took. For a placement: the "
        "median latency of each client's writes on the simulator."
    ),
    "model": "A guarantee that a history may satisfy: an isolation level, or that each key is linearizable.",
    "outcome": "How the run ended: ok, not ok, unknown, failed or interrupted.",
    "checks": "The checkers that checked the run, each with a sign for its verdict.",
    "nodes-down": "The servers that the fault took down.",
    "what-it-did": "The servers that the fault hit, and what it did to them.",
    # services
    "caller-and-service": "The service that called, or the clients, and the service that was called.",
    "requests": "Operations that the service was asked for. Each ends as ok, failed or unknown.",
    # comparisons
    "a": "In a comparison's JSON, the first side: the baseline that the others are compared with.",
    "change": "By how much a side differs from the baseline. `pt` are percentage points, `x2` is twice as much.",
    "95%-interval": (
        "Where the true change lies, as far as these runs can show. If the experiment were repeated many times, 95 of "
        "100 such intervals would hold it."
    ),
    "pt": "Percentage points: the difference between two shares. From 99% to 98% is -1 pt.",
    "worse": "The metric changed in its bad direction, by enough to matter and by more than chance explains.",
    "better": "The metric changed in its good direction, by enough to matter and by more than chance explains.",
    "phase": "A part of a run: steady state, or the time before, during or after a fault.",
    "trade-off": "A side is better in some checks or metrics, and worse in others.",
    "probably-worse": "The change is large, but there are too few seeds to confirm it. It fails `--fail-on worse`.",
    "users": "A group in a comparison: the clients of a region that call a function, in steady state or in a fault.",
    "gate": "The decision of `compare --fail-on`: passed, failed, or undecided if a loss is not ruled out.",
    "changed": "The metric changed by more than chance explains, but the change is neither clearly good nor bad.",
    "no-detectable-change": "The 95% interval rules out a change that is large enough to matter.",
    "too-few-runs-to-say": "The runs neither show nor rule out a change that matters. Run more seeds with `--repeat`.",
    "no-noise-estimate": "A side has one seed, so chance alone may explain the difference. Use `--repeat 8`.",
    "may-be-chance": "One side alone has a violation, but in so few seeds that equal systems can give the same.",
    "identical": "Both sides have the same digest: they are the same run, bit for bit.",
    "not-comparable": "One side has no value for this metric.",
    "Holm": (
        "A correction for testing several metrics at once. It keeps the chance of any false alarm among them at 5%."
    ),
    "percentile": "The share of operations that took less time than the value beside it.",
    "what-differs": "Settings, versions and machines that are not the same on all sides.",
    "setting": "A key of the experiment file, with its path.",
    "kind": "Whether a difference is a setting of the file, a version, the machine or the commit.",
    "stale-reads-by-age-of-the-write": (
        "The share of reads that missed the last write, by the time between that write and the read. PBS is what a "
        "model predicts from the message delays of the run."
    ),
    # the live view
    "state": "Whether the server runs, is paused or is down.",
    "role": "What the server is in its protocol at present, such as leader or follower.",
    "faults": "The faults that hit the server now.",
    "under": "The faults that hit the server now.",
    "from-\\-to": "The links from the server of the line to the servers of the columns, and the faults on them.",
    # sums and searches
    "comes-to": "The result of a formula for the given inputs, as `splitbrain size` computes it.",
    "formula": "The formula, as written in the file.",
    "expected": "The formula's result for the scaled-down run. The measurement must be close to it.",
    "where-slow-operations-wait": "Where the slowest operations spend more time than the same kind did before.",
    "ms": "Milliseconds: a thousandth of a second.",
    "case": "The unchanged file, or one change to it.",
    "point-of-no-return": (
        "The smallest trigger from which a service does not recover. `splitbrain tip` searches for it."
    ),
    "no-recovery-from": "The smallest trigger found after which the service was not back in the longest runs.",
    "holds-at": "The worst size of a trigger before a design's breaking point. Its runs there are ok in every seed.",
    "fails-at": "A design's breaking point: the mildest size of a trigger found at which `splitbrain run` is not ok.",
    "what-fails-first": "The expectations and checks that a design misses at its breaking point.",
    "longest-runs": "The duration of the longest runs of a search for a tipping point. A later recovery is not seen.",
    "chapter": "A page of the course that `splitbrain claims --report` writes: a claim of the texts, and its runs.",
    # other tables
    "feature": "Something that splitbrain can do only on some machines. `splitbrain doctor` checks each.",
    "here": "Whether this machine has the feature.",
    "cost-of": "What a message or a sync costs on this machine.",
    "extra": "How much longer slow operations wait there than the others do.",
    "ns": "Nanoseconds: a thousand millionth of a second.",
    "default": "The value if the file does not set it.",
    "what": "What it is, or which values are allowed.",
    "what-it-is": "What the name stands for, in a sentence.",
    "why": "Why it is no longer needed.",
    "size": "How much room it takes on the disk.",
}
"""Names are written with dashes. `explain` also accepts blanks instead, and column headers with their unit."""

METRIC_OF_HEAD = {
    "answered": "availability",
    "avail": "availability",
    "available": "availability",
    "outage": "longest_outage_ms",
    "max-outage": "longest_outage_ms",
    "no-leader": "leaderless_ms",
    "stale-by": "stale_age_max_ms",
    "p50": "latency_p50_ms",
    "p90": "latency_p90_ms",
    "p95": "latency_p95_ms",
    "p99": "latency_p99_ms",
    "p99.9": "latency_p99_9_ms",
    "lost-writes": "writes_lost",
    "longest": "latency_max_ms",
    "ops": "operations",
    "ops/s": "throughput_ops_s",
}
"""Abbreviations and former names of metrics. `explain` answers with the metric's own definition."""
