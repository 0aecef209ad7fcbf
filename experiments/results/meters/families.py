"""The table of metric families for Prometheus, for both running and finished runs.

Every series has the label `run`, by which `splitbrain_run_info` joins it to its experiment, variant and seed. Series
that `remote_write.send_runs` has shifted in time also have the label `push`.
"""

from typing import Literal, NamedTuple

Kind = Literal["counter", "gauge", "histogram"]


class Family(NamedTuple):
    """A Prometheus metric family. For a counter, `name` lacks the `_total` that its samples end in."""

    name: str
    kind: Kind
    help: str
    unit: str = ""
    is_result: bool = False  # whether it has only one sample, once the run has ended


SERVED_FAMILY = "splitbrain_served_share"
DUE_FAMILY = "splitbrain_user_requests_due"
ENDED_FAMILY = "splitbrain_user_requests_ended"

_ROWS = (
    Family(
        "splitbrain_run_info", "gauge", "Always 1; its labels identify the run's experiment, design, fabric and seed."
    ),
    Family("splitbrain_run_elapsed_seconds", "gauge", "Time since the run's start.", "seconds"),
    Family("splitbrain_run_end_timestamp_seconds", "gauge", "Time of a finished run's last sample.", "seconds"),
    Family("splitbrain_operations", "counter", "Operations that ended, by outcome: ok, fail or info."),
    Family(
        "splitbrain_operation_latency_seconds",
        "histogram",
        "Latency of answered operations, from the scheduled start to the response.",
        "seconds",
    ),
    Family("splitbrain_operations_unsent", "counter", "Open-loop operations not sent because no client was free."),
    Family(
        DUE_FAMILY,
        "counter",
        "Requests scheduled after the warm-up, by class: failed, refused, stale, slow or fine. Never scraped.",
    ),
    Family(
        ENDED_FAMILY,
        "counter",
        "Requests that ended, sent or not, by class: failed, refused or answered. Only exported live.",
    ),
    Family(
        SERVED_FAMILY,
        "gauge",
        "Fraction of a client group answered on time, even if stale, since the last sample. Not exported live.",
    ),
    Family("splitbrain_retries", "counter", "Requests that a client sent again because it got no response."),
    Family("splitbrain_requests", "counter", "Finished requests to each of several services, by caller and outcome."),
    Family(
        "splitbrain_request_latency_seconds",
        "histogram",
        "Latency of answered requests to each of several services, measured by the caller.",
        "seconds",
    ),
    Family("splitbrain_node_up", "gauge", "1 while the node runs, 0 while it is down."),
    Family("splitbrain_node_paused", "gauge", "1 while the node is paused."),
    Family("splitbrain_node_role", "gauge", "1 for the role that the node plays: leader, candidate or follower."),
    Family("splitbrain_node_term", "gauge", "The term of the node's last change of role."),
    Family("splitbrain_node_commit_index", "gauge", "The largest index that the node knew to be committed."),
    Family("splitbrain_node_faults_active", "gauge", "Active faults that affect the node."),
    Family("splitbrain_node_cpu_busy_seconds", "counter", "Busy time of the node's modelled CPU.", "seconds"),
    Family("splitbrain_node_queue_depth_max", "gauge", "Longest queue of messages for the node's modelled CPU."),
    Family("splitbrain_elections", "counter", "Times that the node became leader, summed over its groups."),
    Family("splitbrain_node_groups_led", "gauge", "Replica groups that the node believes it leads."),
    Family("splitbrain_groups", "gauge", "Replica groups that the service has created so far."),
    Family("splitbrain_groups_led", "gauge", "Replica groups that at least one node believes it leads."),
    Family("splitbrain_groups_term_max", "gauge", "The largest term of any group."),
    Family("splitbrain_groups_omitted", "gauge", "Replica groups that have no series of their own."),
    Family("splitbrain_group_leaders", "gauge", "Nodes that believe they lead the group."),
    Family("splitbrain_group_term", "gauge", "The largest term in which a node changed its role in the group."),
    Family("splitbrain_group_commit_index", "gauge", "The largest index of the group known to be committed."),
    Family("splitbrain_own_counter", "counter", "Sum of the node's calls to node.count, across restarts."),
    Family("splitbrain_own_gauge", "gauge", "Last value that the node set with node.gauge; NaN after a crash."),
    Family("splitbrain_own_metric", "gauge", "The value of a metric of your own, at the run's end.", is_result=True),
    Family("splitbrain_run_metric", "gauge", "A metric of the run's summary, at the run's end.", is_result=True),
    Family("splitbrain_run_ok", "gauge", "1 if the run is ok, else 0, at the run's end.", is_result=True),
    Family("splitbrain_check_passed", "gauge", "1 if the check passed, 0 if it failed, at the end.", is_result=True),
    Family("splitbrain_check_result", "gauge", "Always 1; a label holds the check's final result.", is_result=True),
    Family("splitbrain_faults_injected", "counter", "Injections of a fault."),
    Family("splitbrain_faults_active", "gauge", "Injections of a fault that are not healed yet."),
    Family("splitbrain_messages", "counter", "Messages by fate: sent, dropped or delivered."),
    Family("splitbrain_sent_bytes", "counter", "Bytes on the wire, on the Ray fabric.", "bytes"),
)

FAMILIES: dict[str, Family] = {family.name: family for family in _ROWS}

BOUNDS_NS = tuple(250_000 << power for power in range(19))
"""Upper bounds of the latency buckets: 0.25 ms, and twice as much each time, up to 66 s."""

BOUND_TEXTS = (*(f"{bound / 1e9:g}" if bound < 10**9 else f"{bound / 1e9}" for bound in BOUNDS_NS), "+Inf")
