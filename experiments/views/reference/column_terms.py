"""The columns of comparisons and reports, for `splitbrain explain TITLE`. `column_titles.py` looks them up."""

COLUMNS = {
    # the tables of periods, of scenarios and of designs
    "total-outage": (
        "The total time in which a client group got no response at all, for the group that had the most: the metric "
        "`no_answers_ms`. `>` means that the run ended during an outage, and `*` that the value applies to only some "
        "of the column's clients."
    ),
    "longest-outage": (
        "In the table of a period: the longest single outage, including its time in earlier periods. `so far` means "
        "that it continues into the next period."
    ),
    "latency-without-faults": (
        "The median latency of each client group in runs without faults: the metric `latency_p50_ms`."
    ),
    "throughput-without-faults": (
        "The responses per second of each workload in runs without faults: the metric `throughput_ops_s`."
    ),
    "without-a-fault": "The values of the time before the first fault, or of the scenario without faults.",
    "failed": "Of a check: it found a violation. Files and JSON call this result `invalid`.",
    "failed-requests": (
        "The number of requests that got no valid response: the metric `failed`. Tables without deliveries call this "
        "column `failed`."
    ),
    "failed-deliveries": "The number of messages or events that did not reach their receiver in time.",
    "refused": (
        "Requests that a service refused. The table of a period shows their number, and that of whole runs their "
        "percentage: the metric `refused_share`."
    ),
    "slow": "In the table of `why`: the number of requests that took much longer than without faults.",
    "responses": "In the table of `why`: the number of responses that the clients of closed loops received.",
    "slowest": "The longest time that a request or a delivery took.",
    "max-latency": (
        "The longest time that a request waited for its response: the metric `latency_max_ms`. Failed requests don't "
        "count."
    ),
    "slowest-delivery": "The longest time that a delivery took to reach its receiver: the metric `delivery_max_ms`.",
    "lowest-throughput": "The number of responses that a closed loop received in its worst second.",
    "low-for": "How long the throughput of a closed loop was lower than without faults.",
    "slow-for": "How long at least a tenth of the responses were slow. Outages don't count.",
    "stale-for": "How long more reads were stale than without faults.",
    "mean-rate": "The throughput of a closed loop over the whole period, or while a scenario's faults last.",
    "lowest-availability": "The `availability` of a design in its worst scenario.",
    "leader": "The time without a leader that has a quorum, and whether a new leader was elected at its end.",
    "two-leaders": (
        "The time in which two servers both believed that they were the leader: the metric `leader_overlap_ms`."
    ),
    "command": "The result of a step's command, such as a membership change: whether it finished, and how soon.",
    "lost": "The number of writes or other items that were acknowledged, and that the system no longer returns.",
    "some-servers-lack": (
        "The number of acknowledged items that are missing from the final reads of some servers, but not of all."
    ),
    "came-back": "The number of deleted values or removed items that the final reads returned.",
    "slow-deliveries": (
        "In the table of `why`: the number of deliveries that took at least twice as long as without faults."
    ),
    "their-latency": "In the table of `why`: the median time that the slow responses or deliveries took.",
    "overwritten": "The number of acknowledged writes that a concurrent write replaced, because the last write wins.",
    "duplicated": (
        "The number of items that took effect more than once, as in the metrics `doubled_messages` and "
        "`events_doubled`."
    ),
    "worst-at": (
        "The target at which a scenario's fault had the greatest impact on this design. The row shows the values for "
        "that target."
    ),
    "worst-run": "The highest values of any seed. They are shown only if they are far worse than the medians.",
    "worst-seed": (
        "The value of the worst seed. It is shown if it is far worse than the median for some design, or misses a "
        "limit."
    ),
    "runs-kept": (
        "How many of a design's runs match the filters. The design's values come from these runs alone. In a sheet or "
        "a data frame, `runs_filtered_out` counts the others."
    ),
    "seeds": "The number of seeds that a design ran with. Its values are the medians over them.",
    "check": "Whether a design passes a check.",
    "expectations": "Whether a design meets the lines under `expect`.",
    "fails": "In JSON, sheets and data frames: the fraction of a design's runs that fail a check or an expectation.",
    "not-tested": "The faults whose steps tested nothing in some run, for example because they affected no node.",
    "not-done": "The steps whose command was refused, or did not finish, in some run.",
    "outcome": (
        "The verdict on a design against the baseline: better, worse, trade-off (`trade` in JSON), different, same, "
        "identical, or undecided if the runs can't tell."
    ),
    "point": "The variant or matrix point of a row, if the baseline and the candidates have several in common.",
    # the client groups in a comparison
    "by-users": "Each row describes a client group: the clients of one region and workload that call one function.",
    "percentage-on-time": (
        "The percentage of requests that were answered at most `late_margin` later than without faults. For a closed "
        "loop it is a percentage of the clients' time. JSON calls it `served_share`, and the metric `downtime_ms` "
        "measures the rest."
    ),
    "percentage-answered": (
        "The percentage of requests that were answered before their timeout, however late. JSON calls it "
        "`answered_share`, and the closest metric is `availability`."
    ),
    "percentage-refused": "The percentage of requests that a service refused: the metric `refused_share`.",
    "percentage-failed": (
        "The percentage of requests that got no valid response, without those that were refused. JSON calls it "
        "`failed_share`."
    ),
    "outages-of-the-cluster": (
        "The time for which the cluster itself was unavailable. The timeouts of the clients may hide it."
    ),
    "outage-at-the-end": "The length of an outage that lasts until the run ends. JSON calls it `final_outage_ms`.",
    "change-of-median": "How much the median over the candidate's seeds differs from that of the baseline.",
    # other tables
    "of-them-unknown": "The failed requests that may still have taken effect: the metric `unknown_outcomes`.",
    "overall": "The values of the whole measured time, for all clients together.",
    "started": "When the run or the group began.",
    "version": "The version of the feature that this machine has.",
    "published": "The value that the source gives for this calculation.",
    "from,-to": "The round trip from the region of the row to the region of the column.",
}
"""By the title, written with dashes. A title may be a term, a key or a metric too; `explain` then shows all."""

SYNONYMS = {
    "served_share": "percentage on time",
    "answered_share": "percentage answered",
    "failed_share": "percentage failed",
    "on time": "percentage on time",
    "answered on time": "percentage on time",
    "probably worse": "likely worse",
    "probably better": "likely better",
    "no answers": "total outage",
    "doubled": "duplicated",
    "recovery phase": "calm",
    "client node": "node",
    "outages": "outage",
    "responses/s": "throughput",
    "refused_share": "refused",
    "runs_filtered_out": "runs kept",
    "trade": "trade-off",
    "95% interval of mean change": "95% interval",
    "published, for the file's inputs": "published",
}
"""Names in JSON and data frames, and other forms of titles, each with the title that is explained."""

OUTAGE_NAMES = ("outage", "no_answers_ms", "longest_outage_ms", "downtime_ms", "downtime")
OUTAGES = """Three metrics measure outages, each for the client group that was affected most.

| metric | shown as | what counts | several outages |
|---|---|---|---|
| no_answers_ms | total outage | time in which it got no response at all | are added up |
| longest_outage_ms | longest outage | time in which it got no response at all | the longest counts |
| downtime_ms | downtime | time, weighted by the fraction of failed or late requests | are added up |"""
