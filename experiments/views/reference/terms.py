"""Technical terms and column headers, in at most two plain sentences each, for `splitbrain explain NAME`."""

from splitbrain.experiments.views.reference.concepts import CONCEPTS
from splitbrain.experiments.views.reference.further_concepts import FURTHER_CONCEPTS

TERMS: dict[str, str] = {
    **{name: meaning for concepts in CONCEPTS.values() for name, meaning in concepts.items()},
    **FURTHER_CONCEPTS,
    # clients and checkers
    "valid": (
        "The result of a check in files and JSON: this run keeps the guarantee. Another seed or fault may still break "
        "it."
    ),
    "invalid": "The result of a check in files and JSON: this run breaks the guarantee. The reason names the evidence.",
    "passed": "The check found no violation in this run, or the expectation is true. Files and JSON say `valid`.",
    "failed-as-expected": "The check found a violation, and the file's `expect` says that it should. The run stays ok.",
    "passed-unexpectedly": "The file expects the check to fail, but it found no violation. The run is not ok.",
    "holds": "The expectation is true of this run, or the measurement agrees with the claim.",
    "violated": "The expectation is false for this run, or a check failed.",
    "disagrees": "The measurement contradicts a published claim. The experiment's file gives the reason.",
    "connection-refused": (
        "An operation's error: every server that it tried was killed or was draining, so it certainly had no effect. "
        "It counts as unanswered."
    ),
    "connection-reset": (
        "An operation's error: the server's process ended before it responded, so the operation may or may not have "
        "taken effect. With `retry`, the client tries another server."
    ),
    "cas": "Compare and set: a write that takes effect only if the key still has the expected value.",
    "stale": "Out of date: a stale read misses a write that was acknowledged before the read began.",
    "zones": (
        "A fast test of linearizability for registers whose written values are all unique. A value's zone is the "
        "time span set by its write and its reads, and the test looks for zones that conflict."
    ),
    "suspects": "The possible bugs of a mystery. Check your choice with `splitbrain mystery --answer NAME`.",
    "response": (
        "The reply to a request. Only a valid response counts: a failed compare-and-set is one, and a timeout is not."
    ),
    "impact": (
        "What a fault changed for the clients, compared with the time without faults: failed, refused, stale or slow "
        "requests, lost or duplicated data, or a failed check."
    ),
    "no-impact": (
        "No request failed or was refused, stale or slow, and the latency and throughput were as without faults."
    ),
    "as-without-faults": "This also happens without faults, and about as often, so the fault is not its cause.",
    "scheduling-delay": (
        "On Ray: the time for which a node was ready to run, but an overloaded machine did not run it. It adds to "
        "latencies. The metric `host_lag_p99_ms` measures it."
    ),
    "overloaded": (
        "On Ray: the machine caused so much scheduling delay that some values are uncertain. Repeat the run on an idle "
        "or a larger machine."
    ),
    "uncertain-value": (
        "A value that scheduling delay may have changed. The output gives the range in which it would lie without that "
        "delay."
    ),
    # column headers
    "unknown": (
        "An operation is unknown if it may or may not have taken effect, for example after a timeout. A check is "
        "unknown if the run cannot decide it."
    ),
    "unsent": (
        "Operations that were never sent, because all clients were busy until the timeout had passed. Add clients or "
        "lower the rate."
    ),
    "recovered-after": "For each fault: the time from its start until the service worked again and kept working.",
    "before": "The phase just before a fault.",
    "during": "The phase from a fault's injection to its heal.",
    "after": "The phase just after a fault's heal.",
    "ops-unanswered": "Operations that were in flight during a fault and got no response, or an error such as busy.",
    "result": "Whether a check or an expectation passed, failed or is unknown.",
    "details": "Why a check failed, how many operations or events it checked, or the value that was measured.",
    "checks-that-did-not-pass": "Checks and expectations that failed or are unknown, each with one run and its reason.",
    "recovery": "For each fault: the time from its start until the service worked again and kept working.",
    "messages-hit": "How many messages a fault dropped, delayed, duplicated or corrupted.",
    "unanswered": "Operations that were in flight during a fault and got no response, or an error such as busy.",
    "hit": "The servers that a fault affected. For a partition, it lists the sides with a bar between them.",
    "median": "The middle value: half of the values are smaller, and half are larger.",
    "clients": "The region of the clients that this row describes. `all` means all clients together.",
    "clients-in": "The region of the clients that this row describes. `all` means all clients together.",
    "range": "The lowest and the highest value over the seeds. `3 of 8 runs` means that only three have a value.",
    "steady-state": "The time from the end of the warm-up to the first fault.",
    "runs": "The number of runs.",
    "runs-ok": "The number of runs in which all expectations hold and all other checks passed.",
    "because": "The reason for the result: the operations that contradict each other, or how many were checked.",
    "on": "The fabric that executed the run: sim or ray.",
    "when": "In a list of runs, the local time at which the run began.",
    "what-users-saw": "What the clients of a run saw in each period: failed requests, slow responses and stale reads.",
    "tags": "Names that you gave to the run.",
    "measured": "The median of the metric over the runs.",
    "says": "A short form of the claim or the statement.",
    "claimed-statements": (
        "How many of the statements in a claim's source hold. Statements that splitbrain adds are not counted."
    ),
    "question": "The question that a chapter of the course answers with its experiment.",
    "holds-if": "What the measured value must be for the statement to hold: a value with its tolerance, or a bound.",
    "value": "The value of the metric, with its unit.",
    "what-is-measured": "What the metric of this expectation counts.",
    "other-voters": "The regions of the voters other than the leader.",
    "simulated": (
        "For a run: the virtual time that passed, shown after the real time that it took. For a placement: the "
        "median latency of each client's writes on the simulator."
    ),
    "model": "A guarantee that a history may satisfy: an isolation level, or that each key is linearizable.",
    "outcome": "How the run ended: ok, not ok, unknown, failed or interrupted.",
    "checks": "The checks of the run, each with a sign for its result.",
    "nodes-down": "The servers that the fault took down.",
    "what-it-did": "The servers that the fault hit, and what it did to them.",
    # services
    "caller-and-service": "The service that called, or the clients, and the service that was called.",
    "requests": "The operations that the service received. Each ends as ok, failed or unknown.",
    # comparisons
    "a": "In the JSON of a comparison: the baseline. The candidates have the following letters.",
    "change": (
        "How much the candidate differs from the baseline. `pt` means percentage points, and `x2` means twice as much."
    ),
    "95%-interval": (
        "The confidence interval of the change. If the experiment were repeated many times, 95 of 100 such intervals "
        "would contain the true change."
    ),
    "pt": "Percentage points: the difference between two percentages. A change from 99% to 98% is -1 pt.",
    "worse": (
        "A regression: the metric changed in its bad direction, and the change is significant and exceeds the "
        "threshold."
    ),
    "better": (
        "An improvement: the metric changed in its good direction, and the change is significant and exceeds the "
        "threshold."
    ),
    "significant": "A change is significant if a statistical test shows that chance is unlikely to explain it.",
    "phase": "A part of a run that labels a metric: the steady state, or the time before, during or after a fault.",
    "trade-off": "The candidate is better than the baseline in some checks or metrics, and worse in others.",
    "likely-worse": (
        "The regression exceeds the large threshold, but there are too few seeds to make it significant. It fails "
        "`--fail-on worse`. JSON calls it `probably worse`."
    ),
    "likely-better": (
        "The improvement exceeds the large threshold, but there are too few seeds to make it significant. JSON calls "
        "it `probably better`."
    ),
    "users": "The clients of a run. A comparison evaluates each client group separately, with and without faults.",
    "changed": "The change of the metric is significant, but it is neither clearly good nor clearly bad.",
    "no-detectable-change": "The 95% interval rules out a change that exceeds the threshold.",
    "too-few-runs-to-say": (
        "The runs neither show nor rule out a change that exceeds the threshold. Run more seeds with `--repeat`."
    ),
    "no-noise-estimate": "A design has only one seed, so chance alone may explain the difference. Use `--repeat 8`.",
    "may-be-chance": (
        "The difference is not significant. For example, only one design fails a check, but in so few seeds that two "
        "equal systems could differ as much."
    ),
    "identical": "Both designs have the same digest, so their runs are exactly the same.",
    "not-comparable": "One of the designs has no value for this metric.",
    "Holm": (
        "A correction for testing several metrics at once. It keeps the chance of any false alarm among them at 5%."
    ),
    "percentile": "The percentage of operations that took less time than the value beside it.",
    "what-differs": "The settings, versions and machines that differ between the designs.",
    "setting": "A key of the experiment file, with its path.",
    "kind": "Whether a difference is a setting of the file, a version, the machine or the commit.",
    "stale-reads-by-age-of-the-write": (
        "The percentage of reads that missed the last write, by the time between that write and the read. PBS is a "
        "model's prediction from the message delays of the run."
    ),
    # the live view
    "state": "Whether the server runs, is paused or is down.",
    "role": "The current role of the server in its protocol, such as leader or follower.",
    "faults": "The faults that currently affect the server.",
    "under": "The faults that currently affect the server.",
    "from-\\-to": "The links from the server of the line to the servers of the columns, and the faults on them.",
    # sums and searches
    "formula": "The formula, as written in the file.",
    "expected": "The formula's result for the scaled-down run. The measurement must be close to it.",
    "where-slow-operations-wait": (
        "Where the slowest operations spend more time than operations of the same kind did before."
    ),
    "ms": "Milliseconds: a thousandth of a second.",
    "case": "The unchanged file, or one change to it.",
    "no-recovery-from": "The smallest trigger found after which the service did not recover, even in the longest runs.",
    "holds-at": (
        "The worst size of a trigger before a design's breaking point. At this size, the runs of all seeds are ok."
    ),
    "fails-at": "A design's breaking point: the mildest size of a trigger found at which `splitbrain run` fails.",
    "what-fails-first": "The expectations and checks that a design misses at its breaking point.",
    "longest-runs": (
        "The duration of the longest runs of a search for a tipping point. The search cannot see a later recovery."
    ),
    "chapter": (
        "A page of the course that `splitbrain claims --report` writes. It shows one published claim and its runs."
    ),
    # other tables
    "feature": "Something that splitbrain can do only on some machines. `splitbrain doctor` checks each.",
    "here": "Whether this machine has the feature.",
    "cost-of": "What a message or a sync costs on this machine.",
    "extra": "How much longer slow operations wait there than the others do.",
    "ns": "Nanoseconds: a billionth of a second.",
    "default": "The value if the file does not set it.",
    "what": "What it is, or which values are allowed.",
    "what-it-is": "A description of the name in one sentence.",
    "why": "Why it is no longer needed.",
    "size": "The disk space that it uses.",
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
"""Abbreviations and other names of metrics. `explain` shows the metric's own definition."""
