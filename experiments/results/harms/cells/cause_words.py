"""The phrases that say why users were harmed: a cause, an HTTP reply, or a server's exit."""

from collections.abc import Sequence

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.results.harms.cells.words import MOST_NAMED, for_length, some, to_the_end
from splitbrain.experiments.results.store.harms import Cause, Exit, FirstStartLoss, Outage, Reply
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.text.printable import one_line

MOST_REQUESTS = 2 / 3  # a cause is stated only if it held for this share of the requests


def cause_text(cause: Cause, plan: Plan | None = None) -> str:
    """`n1 is saturated`, `too few replicas`. The `plan` of its run has the time of a retry."""
    of_service = f" of {cause.service}" if cause.service else ""
    match cause.kind:
        case "no_leader" | "no_server" | "too_few_replicas" if cause.is_cut_off:
            return f"{cause.kind.replace('_', ' ')}{of_service} in reach"
        case "no_leader" if cause.stalled_leaders:
            stay = "stay leaders" if len(cause.stalled_leaders) > 1 else "stays leader"
            return f"{some(cause.stalled_leaders)} {stay}{of_service}"
        case "no_leader":
            return f"no leader{of_service} with a quorum"
        case "too_few_replicas":
            return f"too few replicas{of_service}"
        case "no_server":
            return f"no server{of_service} up"
        case "saturated" | "starting":
            servers = some(cause.servers) or f"a server{of_service}"
            verb = "are" if len(cause.servers) > 1 else "is"
            return f"{servers} {verb} {cause.kind}"
        case "lost_messages":
            return "packet loss; try transport: tcp"
        case "silent_server":
            retry = _retry_text(cause, plan) if cause.has_retry else "no retry"
            timeout = f" (timeout {duration_text(round(cause.timeout_ms * 1e6))}, {retry})" if cause.timeout_ms else ""
            who = "callers" if cause.service else "clients"
            return f"{who} wait for a silent server{of_service}{timeout}"
        case "error":
            return f"error: {cause.error}"


def _retry_text(cause: Cause, plan: Plan | None) -> str:
    """`retry after 400ms`, if all callers with the cause's timeout that retry do so after the same time."""
    callers = [*plan.workloads, *(part.system for part in plan.parts)] if plan else []
    after_ns = set()
    for caller in callers:
        retry, timeout_ns = caller.settings.get("retry"), caller.settings.get("timeout_ns")
        # A stored cause may have its timeout only to 0.1 ms.
        has_same_timeout = isinstance(timeout_ns, int) and round(timeout_ns / 1e6, 1) == round(cause.timeout_ms or 0, 1)
        if has_same_timeout and isinstance(retry, dict) and retry.get("attempts", 1) > 1 and "after_ns" in retry:
            after_ns.add(retry["after_ns"])
    return f"retry after {duration_text(after_ns.pop())}" if len(after_ns) == 1 else "with retries"


def only_reply_text(reply: Reply) -> str:
    """Why writes seem lost or reads stale, if all reads got the same status."""
    return f"every answered read got HTTP {reply.status}"


def reply_note(reply: Reply) -> str:
    return f"the first HTTP {reply.status} said: {one_line(reply.body)}" if reply.body else ""


def exits_text(exits: Sequence[Exit], count: int) -> str:
    """`app1 exits`, `n1 and n2 exit 5 times in all`. `count` is the number of exits of all servers together."""
    servers = list(dict.fromkeys(ended.server for ended in exits))
    verb = "exit" if len(servers) > 1 else "exits"
    text = f"{some(servers)} {verb}"
    if count > len(servers):
        text += " twice" if count == 2 else f" {count:,} times"
        if len(servers) > 1:
            text += " in all"
    return text


def exits_note(exits: Sequence[Exit]) -> str:
    """The first few reasons, each with its servers: `n1 and n2 ended with status 1, after out of memory`."""
    servers_by_reason: dict[str, list[str]] = {}
    for ended in sorted(exits, key=lambda ended: ended.at_ms):
        reason = f"signal {-ended.status}" if ended.status < 0 else f"status {ended.status}"
        if ended.is_before_run:
            reason += " before the run"
        if ended.line:
            reason += f", after {one_line(ended.line)}"
        servers_by_reason.setdefault(reason, []).append(ended.server)
    texts = [f"{some(sorted(set(servers)))} ended with {reason}" for reason, servers in servers_by_reason.items()]
    return "; ".join(texts[:MOST_NAMED])


def first_start_text(losses: Sequence[FirstStartLoss]) -> str:
    """`n3 lost files of its first start`."""
    servers = list(dict.fromkeys(loss.server for loss in losses))
    whose = "their" if len(servers) > 1 else "its"
    return f"{some(servers)} lost files of {whose} first start"


def first_start_note(losses: Sequence[FirstStartLoss]) -> str:
    return (
        f"{losses[0].server} had not synced {one_line(losses[0].files)}; Linux would write that back within 30 s, "
        "so to test an older cluster, set `sync_at_start: true` in the server's settings"
    )


def outage_text(outage: Outage) -> str:
    """`too few replicas for some keys for 2 s`. A failover is `new leader after 1.2 s`."""
    of_service = f" of {outage.service}" if outage.service else ""
    if outage.is_failover:
        return f"new leader{of_service} after {time_text(outage.length_ms, ROUGH)}"
    text = cause_text(outage.cause)
    if outage.is_of_some_keys:
        text += " for some keys"
    return f"{text} {for_length(outage.length_ms, has_pauses=outage.bursts > 1)}{to_the_end(outage.lasts_to_end)}"


def lacks_leader(outage: Outage) -> bool:
    """Whether no server was the leader during an outage. One that kept its role and could not write does not count."""
    return outage.kind == "no_leader" and not outage.stalled_leaders
