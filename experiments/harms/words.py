"""The phrase for a harm, a cause or an outage. Every view uses these, and each is a statement that SQL can check."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.harms.user_names import requests_text, short_region
from splitbrain.experiments.metric_titles import digits, short_value
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.store.harms import DELIVERY, Cause, Exit, Harm, Impact, Outage, Reply
from splitbrain.experiments.store.timeline import UserGroup

ALL = 0.97  # the share from which a phrase says "all"
FEW, FEW_PER_SPAN = 5, 3  # fewer requests are counted, since they show no share or length
MOSTLY = 0.9  # of a harm's requests, if it is called refused
APART = 1.5  # the factor from which a phrase gives two waits
STALL, STALL_MS = 0.7, 500  # a longest wait that is this part of the harm's length, and this long, is a stall
OUTLIER, OUTLIER_MS = 5, 1_000  # a longest wait that is this many times the median, and this long, is named
LESS_THROUGHPUT, NO_THROUGHPUT = 0.9, 0.02  # of the usual
MOST_NAMED = 3


class Whom(NamedTuple):
    """Some users in words. A part is empty if it leaves nobody out."""

    functions: str  # `reads`, `adds/reads`
    workloads: str
    regions: str  # `eu`, `ap, us`, `all but eu`

    @property
    def name(self) -> str:
        """`reads`, `reports`, `reads of reports`."""
        return " of ".join(filter(None, self[:2]))

    @property
    def requests(self) -> str:
        """The name as a noun: `reads`, `reports requests`."""
        return self.name + " requests" * (bool(self.workloads) and not self.functions)


def some(names: Sequence[str], joint: str = "and") -> str:
    """`a, b and c`, or `a, b and 4 more`."""
    shown = names if len(names) <= MOST_NAMED else [*names[: MOST_NAMED - 1], f"{len(names) - MOST_NAMED + 1} more"]
    return f" {joint} ".join(filter(None, (", ".join(shown[:-1]), *shown[-1:])))


def length_text(length_ms: float) -> str:
    """`60 ms`, `0.3 s`, `2 s`, `11 s`."""
    if length_ms < 95:
        return f"{max(1, length_ms):.0f} ms"
    return f"{length_ms / 1e3:,.{int(length_ms < 9_950)}f}".removesuffix(".0") + " s"


def wait_text(low_ms: float, high_ms: float | None = None) -> str:
    """`1.4 s`, or `180 to 400 ms` if the two are apart."""
    low, high = (short_value("latency_p50_ms", each) for each in (low_ms, high_ms or low_ms))
    if not high_ms or high_ms < APART * low_ms:
        return high
    return f"{low.removesuffix(high[high.index(' ') :])} to {high}"


def whom(users: Collection[UserGroup], everyone: Collection[UserGroup]) -> Whom:
    """What sets some users apart from all."""
    workloads, functions = sorted({one.workload for one in users}), sorted({one.function for one in users})
    peers = [one for one in everyone if one.workload in workloads and one.function in (*functions, *_sent(everyone))]
    regions, every = ({one.region for one in own if one.function in functions} for own in (users, peers))
    named, spared = (", ".join(short_region(one, every) for one in sorted(part)) for part in (regions, every - regions))
    is_shorter = 2 * len(every - regions) < len(regions) > 2
    return Whom(
        "/".join(map(requests_text, functions)) * (len(functions) < len({one.function for one in peers})),
        some(workloads) * (len(workloads) < len({one.workload for one in everyone})),
        f"all but {spared}" if spared and is_shorter else named * bool(spared),
    )


def _sent(users: Collection[UserGroup]) -> set[str]:
    """The functions that clients call."""
    return {one.function for one in users} - {DELIVERY}


def harm_text(harm: Harm, everyone: Collection[UserGroup], *, here: str = "", is_usual: bool = False) -> str:
    """`92% fail for 2.3 s`, `all in eu take 180 ms throughout`, `24 writes lost`.

    Args:
        here: the region of a fault that does alike in other regions. The phrase then does not name it.
        is_usual: it is wrong without faults, so `throughout` goes without saying.
    """
    if harm.kind == "check":
        result = "is unknown" if harm.is_unknown else "fails, as expected" if harm.is_expected else "fails"
        return f"check {harm.check} {result}"
    if harm.kind == "lost":
        return _loss_text(harm)
    if harm.kind == "stale":
        everyone = [one for one in everyone if any(one.function == own.function for own in harm.users)]
    who = whom(harm.users, everyone)
    whose = f" of {who.name}" * bool(who.name)
    if harm.is_unknown:
        return f"too few requests{whose} to tell"
    is_here = bool(who.regions) and {one.region for one in harm.users} == {here}
    where = " in that region" if is_here else f" in {who.regions}" * bool(who.regions)
    when = "" if is_usual and (harm.is_throughout or harm.kind == "stale") else _when(harm)
    afterwards = " after the heal" * harm.is_after_heal
    if harm.kind == "stale" and is_few(harm):
        return counted(harm.count, "stale read") + whose + where + afterwards
    if harm.kind == "stale":
        return f"{_percent(harm)} stale reads{whose}{where}{when}"
    if (text := _closed_loop_text(harm, whose + where, when)) is not None:
        return text
    if is_few(harm):
        subject = f"{harm.count:,} of the {who.requests}" if who.requests else counted(harm.count, "request")
        return f"{subject}{where} {_verb(harm, is_one=harm.count == 1)}{afterwards}"
    if (harm.share or 0) < ALL:
        subject = _percent(harm) + f" of {who.requests}" * bool(who.requests) + where
    else:
        subject = "its users" if is_here and not who.requests else f"all {who.requests}".rstrip() + where
    is_one_stall = _is_stall(harm) and len(harm.spans_ms) == 1 and not harm.lasts_to_end
    return f"{subject} {_verb(harm)}{afterwards if is_one_stall else when}"


def _loss_text(harm: Harm) -> str:
    if harm.is_unknown:
        return f"{counted(harm.count, harm.item)} may be lost" if harm.count else f"unknown if {harm.item}s are lost"
    return counted(harm.count, harm.item) + (f" missing on {some(harm.lacking)}" if harm.lacking else " lost")


def _percent(harm: Harm) -> str:
    return short_value("availability", harm.share or 0)


def is_few(harm: Harm) -> bool:
    """Whether a phrase counts a harm's requests."""
    return harm.count < max(FEW, FEW_PER_SPAN * len(harm.spans_ms))


def _is_stall(harm: Harm) -> bool:
    """Whether requests waited for one moment, so that the first waited longest."""
    longest_ms, length_ms = harm.longest_wait_ms or 0, max(end_ms - begin_ms for begin_ms, end_ms in harm.spans_ms)
    return (
        max(STALL_MS, STALL * length_ms) <= longest_ms <= length_ms / STALL and (harm.wait_ms or 0) < STALL * longest_ms
    )


def _verb(harm: Harm, *, is_one: bool = False) -> str:
    s, are = ("s", "is") if is_one else ("", "are")
    if harm.kind == "failed" and harm.refused <= (1 - MOSTLY) * harm.count:
        return f"fail{s}"
    if harm.kind == "failed":
        return f"fail{s} or " * (harm.refused < MOSTLY * harm.count) + f"{are} refused ({harm.refusal})"
    (low_ms, high_ms), longest_ms = harm.wait_range_ms or (0, 0), harm.longest_wait_ms or 0
    longest = wait_text(longest_ms)
    if _is_stall(harm):
        return f"wait{s} up to {longest}"
    is_outlier = longest_ms >= max(OUTLIER_MS, OUTLIER * high_ms)
    waits = wait_text(low_ms, high_ms) if high_ms >= APART * low_ms else wait_text(harm.wait_ms or 0)
    return f"take{s} {waits}" + f" (up to {longest})" * is_outlier


def _closed_loop_text(harm: Harm, whose: str, when: str) -> str | None:
    """None in an open loop, or if the throughput hardly fell."""
    rate, usual = harm.throughput_ops_s, harm.usual_throughput_ops_s
    if rate is None or not usual or rate > LESS_THROUGHPUT * usual:
        return None
    text = f"throughput{whose} {digits(rate)}/s instead of {digits(usual)}/s"
    if rate <= NO_THROUGHPUT * usual and not harm.refused:
        return f"{'next to ' * bool(rate)}no answers{whose}{when}"
    return text + when + f", and {harm.count:,} {_verb(harm, is_one=harm.count == 1)}" * (harm.kind == "failed")


def _when(harm: Harm) -> str:
    if harm.is_throughout:
        return " throughout" + ", to the end" * harm.lasts_to_end
    lengths = _lengths_text([end_ms - begin_ms for begin_ms, end_ms in harm.spans_ms])
    return lengths + " after the heal" * harm.is_after_heal + ", to the end" * harm.lasts_to_end


def _lengths_text(lengths_ms: Sequence[float]) -> str:
    """` for 2 s`, ` 3 times for 3 s`, ` for 5 s in all`."""
    if len(lengths_ms) > 1 and max(lengths_ms) <= APART * min(lengths_ms):
        times = "twice" if len(lengths_ms) == 2 else f"{len(lengths_ms):,} times"
        return f" {times} for {length_text(sum(lengths_ms) / len(lengths_ms))}"
    is_scattered = max(lengths_ms) < MOSTLY * sum(lengths_ms)
    return f" for {length_text(sum(lengths_ms))}" + " in all" * is_scattered


def cause_text(cause: Cause) -> str:
    """`n1 is saturated`, `too few replicas`."""
    of_service = f" of {cause.service}" * bool(cause.service)
    match cause.kind:
        case "no_leader" | "no_server" if cause.is_cut_off:
            return f"no {'leader' if cause.kind == 'no_leader' else 'server'}{of_service} in reach"
        case "too_few_replicas" if cause.is_cut_off:
            return f"too few replicas{of_service} in reach"
        case "no_leader":
            return f"no leader{of_service} with a quorum"
        case "too_few_replicas":
            return f"too few replicas{of_service}"
        case "no_server":
            return f"no server{of_service} up"
        case "saturated":
            return f"{some(cause.servers) or f'a server{of_service}'} {'are' if cause.servers[1:] else 'is'} saturated"
        case "silent_server":
            retry = "then retry" if cause.has_retry else "no retry"
            timeout = f" (timeout {length_text(cause.timeout_ms)}, {retry})" if cause.timeout_ms else ""
            who = "callers" if cause.service else "clients"
            return f"{who} wait for a silent server{of_service}{timeout}; others can answer"
        case "error":
            return f"error: {cause.error}"


def reply_text(harm: Harm, reply: Reply) -> str:
    """`HTTP 500`, `3 of them with HTTP 502`."""
    if harm.kind != "failed":
        return f"every answered read got HTTP {reply.status}"
    return f"{harm.replied:,} of them with " * (harm.replied < MOSTLY * harm.count) + f"HTTP {reply.status}"


def reply_note(reply: Reply) -> str:
    return f"the first HTTP {reply.status} said: {one_line(reply.body)}" if reply.body else ""


def exits_text(exits: Sequence[Exit]) -> str:
    """`app1 exits`, `n1 and n2 exit 5 times in all`."""
    servers, count = list(dict.fromkeys(one.server for one in exits)), sum(one.count for one in exits)
    times = (" twice" if count == 2 else f" {count:,} times") + " in all" * (len(servers) > 1)
    return f"{some(servers)} {'exit' if servers[1:] else 'exits'}" + times * (count > len(servers))


def exits_note(exits: Sequence[Exit]) -> str:
    """Why the first of them came."""
    first = min(exits, key=lambda one: one.at_ms)
    how = f"signal {-first.status}" if first.status < 0 else f"status {first.status}"
    return f"{first.server} ended with {how}" + f", after {one_line(first.line)}" * bool(first.line)


def cause_of(outage: Outage) -> Cause:
    return Cause(kind=outage.kind, service=outage.service)


def outage_text(outage: Outage) -> str:
    """`new leader after 1.2 s`, `no leader with a quorum for 15 s`."""
    if outage.is_failover:
        return f"new leader{f' of {outage.service}' * bool(outage.service)} after {length_text(outage.length_ms)}"
    when = _lengths_text([end_ms - begin_ms for begin_ms, end_ms in outage.spans_ms])
    text = cause_text(cause_of(outage))
    if outage.kind == "no_leader" and len(outage.spans_ms) > 1:
        text = f"no leader{f' of {outage.service}' * bool(outage.service)}"
    return text + when + ", to the end" * outage.lasts_to_end


def usual_wait_texts(impact: Impact) -> Iterator[str]:
    """The median waits without faults, from the nearest region to the farthest."""
    has_workloads = len({one.workload for one in impact.users}) > 1
    waits_ms: dict[str, list[float]] = {}
    for (_, workload, function), wait_ms in impact.usual_waits_ms:
        name = workload if has_workloads and function != DELIVERY else requests_text(function)
        waits_ms.setdefault(name, []).append(wait_ms)
    if len(waits_ms) <= MOST_NAMED and any(_are_apart(map(pick, waits_ms.values())) for pick in (min, max) if waits_ms):
        yield from (f"{name} {wait_text(min(own), max(own))}" for name, own in waits_ms.items())
    elif every_ms := [wait_ms for own in waits_ms.values() for wait_ms in own]:
        yield f"answers in {wait_text(min(every_ms), max(every_ms))}"


def usual_throughput_texts(impact: Impact) -> Iterator[str]:
    has_workloads = len({one.workload for one in impact.users}) > 1
    for workload, rate in impact.usual_throughputs_ops_s.items():
        yield f"throughput{f' of {workload}' * has_workloads} {digits(rate)}/s"


def _are_apart(waits_ms: Iterable[float]) -> bool:
    low_ms, *_, high_ms = sorted(list(waits_ms) * 2)
    return high_ms >= APART * low_ms
