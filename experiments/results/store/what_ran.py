"""Describes what ran, in a few lines: servers and users by region, the first leader, keys, load and timeout.

It is below `compare` and `report`, since both show it.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.workload import Workload, preload_of
from splitbrain.cluster.models.latency import UNNAMED_REGION, zones_among
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.layout import servers_by_region, shares_of
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.text.amounts import PRECISE, share_text
from splitbrain.experiments.text.lists import joined
from splitbrain.experiments.text.plurals import counted

Runs: TypeAlias = Iterable[tuple[Plan, Summary | None]]
_Facts: TypeAlias = dict[str, str]  # topic -> its text; empty if there is nothing to say

MOST_LINES = 12  # for variants
LINES_WITH_LEADERS = 6  # with more lines, the first leaders of all variants are counted together
MOST_LISTED = 8  # of too many regions or services
MOST_REPEATED = 4  # a longer list is given as its difference from the first variant's
MOST_LOADS = 2  # of variants, in the short form
NAMES_WIDTH = 36
SHORT_TOPICS = ("servers", "users", "load", "timeout")
BESIDE_SERVERS = "users near the servers"


class _Variant(NamedTuple):
    plan: Plan
    leaders: list[str]  # of each run


def what_ran(runs: Runs) -> list[str]:
    """A line with what the variants share, then a line for each with the rest, and one on a cluster's machines."""
    runs = list(runs)
    return what_sides_ran({"": runs}) + machine_lines(runs)


def what_ran_in_short(runs: Runs, width: int) -> list[str]:
    """A line with the servers, the users, the load and the timeout of all variants, and one on a cluster's machines."""
    runs = list(runs)
    if not (variants := dict(_variants("", runs))):
        return []
    facts, plans = _facts(variants).values(), [variant.plan for variant in variants.values()]

    def distinct(topic: str) -> list[str]:
        return list(dict.fromkeys(of_variant[topic] for of_variant in facts))

    servers, users, loads, timeouts = map(distinct, SHORT_TOPICS)
    server_counts = {len(plan.cluster.regions) for plan in plans}
    region_counts = {len(set(plan.cluster.regions)) for plan in plans}
    noun = "zone" if any(zones_among(plan.cluster.regions, plan.cluster.latency) for plan in plans) else "region"
    in_numbers = _range(server_counts, "server")
    if max(region_counts) > 1:
        in_numbers += f" in {_range(region_counts, noun)}"
    where = servers[0] if len(servers) == 1 else in_numbers
    who = users[0] if len(users) == 1 and users[0] != BESIDE_SERVERS else ""
    timeout = " or ".join(filter(None, timeouts)).replace(" or timeout", " or")
    load = " or ".join(filter(None, loads)) if len(loads) <= MOST_LOADS else "various loads"
    starts = (where, who), (in_numbers, who), (in_numbers,)
    lines = ["; ".join(filter(None, (*start, load, timeout))) for start in starts]
    line = next((line for line in lines if len(line) <= width), lines[-1])
    return [line, *machine_lines(runs)]


def _range(counts: set[int], noun: str) -> str:
    most = counted(max(counts), noun)
    return f"{min(counts):,} to {most}" if len(counts) > 1 else most


def what_sides_ran(sides: Mapping[str, Runs]) -> list[str]:
    """Like `what_ran`, for the sides of a comparison by title."""
    variants = dict(pair for title, runs in sides.items() for pair in _variants(title, runs))
    if not variants:
        return []
    facts = _facts(variants)
    if len(_exceptions(facts)) > LINES_WITH_LEADERS:  # the seeds alone may give each variant other leaders
        leaders = [leader for variant in variants.values() if _shows_leader(variant) for leader in variant.leaders]
        facts = {name: stated | {"first leader": ""} for name, stated in facts.items()}
        return _lines(facts, _first_leader(leaders, "run"))
    return _lines(facts)


def machine_lines(runs: Runs) -> list[str]:
    """A line with the machines of a Ray cluster that the runs used, and their nodes if all runs had the same."""
    summaries = [summary for _, summary in runs if summary and summary.machines]
    if not summaries:
        return []
    machines = sorted({machine for summary in summaries for machine in summary.machines})
    first, used = summaries[0].machines, f"on {counted(len(machines), 'machine')}"
    if any(summary.machines != first for summary in summaries):
        return [f"{used}: {_first_few(machines)}; `splitbrain show RUN` has those of one run"]
    is_short = max(map(len, first.values())) <= MOST_REPEATED
    nodes = {machine: ", ".join(names) if is_short else counted(len(names), "node") for machine, names in first.items()}
    return [f"{used}: {_first_few([f'{machine} ({nodes[machine]})' for machine in machines])}"]


def _variants(title: str, runs: Runs) -> Iterator[tuple[str, _Variant]]:
    """The variants of a side by name, in the order of their file."""
    variants: dict[str, _Variant] = {}
    for plan, summary in sorted(runs, key=lambda run: run[0].place):
        variant = variants.setdefault(point_name(plan), _Variant(plan, []))
        if summary is not None:
            variant.leaders.append(summary.first_leader)
    names = short_names(variant.plan for variant in variants.values())
    for name, variant in variants.items():
        yield title if title and len(variants) == 1 else f"{title} {names[name]}".strip(), variant


def _lines(facts: Mapping[str, _Facts], pooled: str = "") -> list[str]:
    usual, exceptions = _usual(facts), _exceptions(facts)
    varying = [topic for topic in next(iter(facts.values())) if len({stated[topic] for stated in facts.values()}) > 1]
    lines = [f"{_label(names, list(facts))}: {text}" for text, names in exceptions.items()]
    if len(lines) > MOST_LINES:
        usual = {topic: text for topic, text in usual.items() if topic not in varying}
        lines = [f"the {len(facts):,} variants differ in {', '.join(varying)}; `splitbrain show RUN` has those of one"]
    label = "" if len(facts) == 1 else "all: " if usual.keys().isdisjoint(varying) else "unless noted: "
    shared = "; ".join(filter(None, (*usual.values(), pooled)))
    return [label + shared, *lines] if shared else lines


def _usual(facts: Mapping[str, _Facts]) -> _Facts:
    """The facts that most variants share, on topics where the others can state their own."""
    usual = {}
    for topic in next(iter(facts.values())):
        texts = Counter(stated[topic] for stated in facts.values())
        text, count = texts.most_common(1)[0]
        if 2 * count > len(facts) and "" not in texts:
            usual[topic] = text
    return usual


def _exceptions(facts: Mapping[str, _Facts]) -> dict[str, list[str]]:
    """The text of the facts that are not the usual ones -> the variants that have them."""
    usual, exceptions = _usual(facts), dict[str, list[str]]()
    for name, stated in facts.items():
        if texts := [text for topic, text in stated.items() if text != usual.get(topic, "")]:
            exceptions.setdefault("; ".join(texts), []).append(name)
    return exceptions


def _label(names: Sequence[str], among: Sequence[str]) -> str:
    """A name for several variants: the words that only they share, such as nodes=5, or else a list."""
    common = [word for word in names[0].split() if all(word in name.split() for name in names)]
    if common and len(names) > 1 and sum(set(common) <= set(name.split()) for name in among) == len(names):
        return " ".join(common)
    listed = ", ".join(names)
    return listed if len(names) == 1 or len(listed) <= NAMES_WIDTH else f"{names[0]} and {len(names) - 1} more"


def _facts(variants: Mapping[str, _Variant]) -> dict[str, _Facts]:
    first_name, first = next(iter(variants.items()))
    workloads = {name: _workloads(variant.plan) for name, variant in variants.items()}
    users = {name: _users(variant.plan, workloads[name]) for name, variant in variants.items()}
    layouts = {frozenset(variant.plan.cluster.regions) for variant in variants.values()}
    users_stay = len(layouts) > 1 and len(set(users.values())) == 1
    return {
        name: {
            "servers": _changed_servers(variant.plan, first.plan, first_name) or _servers(variant.plan),
            "users": users[name] if users_stay else _beside_servers(users[name], variant.plan),
            "first leader": _first_leader(variant.leaders, "seed") if _shows_leader(variant) else "",
            "keys": _keys(variant.plan, workloads[name]),
            "load": _load(variant.plan, workloads[name]),
            "timeout": _timeout(workloads[name]),
        }
        for name, variant in variants.items()
    }


def _servers(plan: Plan) -> str:
    """The servers of a plan. Services in the same regions are listed together."""
    if not plan.services:
        counts = Counter(plan.cluster.regions)
        is_even = len(counts) > 1 and len(set(counts.values())) == 1 and counts.total() > len(counts)
        each = f" ({counts.total() // len(counts)} each)" if is_even else ""
        return counted(counts.total(), "server") + _in_regions(counts) + each
    places: dict[str, list[str]] = {}
    for name, counts in _by_service(plan).items():
        places.setdefault(_in_regions(counts), []).append(f"{counts.total()} {name}")
    listed = "; ".join(_first_few(services) + where for where, services in places.items())
    return f"{counted(len(plan.cluster.regions), 'server')} ({listed})"


def _changed_servers(plan: Plan, first: Plan, first_name: str) -> str:
    """A long list of servers as its few differences from the first variant's; empty if that would not be shorter."""
    entries, of_first = _entries(plan), _entries(first)
    changed = [entries.get(key, f"no {key}") for key in of_first | entries if entries.get(key) != of_first.get(key)]
    if len(entries) <= MOST_REPEATED or not 0 < len(changed) <= len(entries) // 2:
        return ""
    return f"{counted(len(plan.cluster.regions), 'server')}, as {first_name} but {_first_few(changed)}"


def _entries(plan: Plan) -> dict[str, str]:
    """Each service, or else each region, with the text of its servers."""
    if plan.services:
        return {name: f"{counts.total()} {name}{_in_regions(counts)}" for name, counts in _by_service(plan).items()}
    return {region: f"{count} in {region}" for region, count in servers_by_region(plan).items()}


def _by_service(plan: Plan) -> dict[str, Counter[str]]:
    regions = iter(plan.cluster.regions)
    return {service.name: Counter(islice(regions, service.servers)) for service in plan.services}


def _in_regions(amounts: Mapping[str, object]) -> str:
    """The suffix ` in a, b`, with each region's amount unless all are equal; empty if the cluster names no region."""
    if list(amounts) == [UNNAMED_REGION]:
        return ""
    is_even = len(set(amounts.values())) == 1
    return " in " + _first_few([region if is_even else f"{region} ({amount})" for region, amount in amounts.items()])


def _first_few(texts: Sequence[str]) -> str:
    return joined(texts, most=MOST_LISTED)


def _workloads(plan: Plan) -> dict[str, Workload]:
    with suppress(KeyError, NoSuchClass, msgspec.ValidationError):  # a stored workload of another version
        named = zip(plan.workloads, workloads_of(plan), strict=True)
        return {part.called: workload for part, workload in named if not workload.is_manual}
    return {}


def _users(plan: Plan, workloads: Mapping[str, Workload]) -> str:
    """The regions of all users, or of each workload's if they differ."""
    places: dict[str, list[str]] = {}
    for name, workload in workloads.items():
        shares = {region: share_text(share, PRECISE) for region, share in shares_of(plan, workload).items()}
        if where := _in_regions(shares):
            places.setdefault(where, []).append(name)
    return "; ".join((", ".join(names) if len(places) > 1 else "users") + where for where, names in places.items())


def _beside_servers(users: str, plan: Plan) -> str:
    """A shorter form for users that are spread evenly over the servers' regions."""
    is_beside = users == "users" + _in_regions(dict.fromkeys(plan.cluster.regions))
    return BESIDE_SERVERS if is_beside else users


def _shows_leader(variant: _Variant) -> bool:
    return any(variant.leaders) and len(set(variant.plan.cluster.regions)) > 1


def _first_leader(leaders: Sequence[str], unit: str) -> str:
    """The regions of the first leaders, the most frequent first."""
    counts = sorted(Counter(leaders).items(), key=lambda pair: (not pair[0], -pair[1], pair[0]))
    if len(counts) < 2:
        return f"first leader {leaders[0]}" if leaders else ""
    (region, count), *others = counts
    rest = (f"{other or 'none'} ({number})" for other, number in others)
    return f"first leader {_first_few([f'{region} ({counted(count, unit)})', *rest])}"


def _keys(plan: Plan, workloads: Mapping[str, Workload]) -> str:
    keyspaces = {part.called: part.effective_keyspace for part in plan.workloads}
    members = Counter(keyspaces.values())
    keys = {
        name: counted(count, f"shared {noun}" if members[keyspaces[name]] > 1 else noun)
        for name, workload in workloads.items()
        for noun in ("key", "account")
        if isinstance(count := getattr(workload, f"{noun}s", None), int)
    }
    for name in keys:
        if preload := preload_of(workloads[name]):
            keys[name] += f" and {preload:,} preloaded"
    if len(keys) == len(workloads) == len(members) > 1 and len(set(keys.values())) == 1:
        return f"{next(iter(keys.values()))} per workload"
    return _by_workload(keys, workloads)


def _load(plan: Plan, workloads: Mapping[str, Workload]) -> str:
    """`60 requests/s`, `20 to 200 requests/s`, `4 clients in a closed loop`."""
    loads = {}
    phases = {part.called: part.phase_rates for part in plan.workloads}
    for name, workload in workloads.items():
        rates = [ops_s for from_ns, ops_s in phases[name] if from_ns < plan.duration_ns]
        if workload.rate is not None:
            rates = [workload.rate]
        if not rates:
            loads[name] = f"{counted(workload.clients, 'client')} in a closed loop"
        else:
            loads[name] = " to ".join(f"{rate:,g}" for rate in sorted({min(rates), max(rates)})) + " requests/s"
    if len(loads) > 1 and len(set(loads.values())) == 1:
        return f"{next(iter(loads.values()))} per workload"
    return _by_workload(loads, workloads)


def _timeout(workloads: Mapping[str, Workload]) -> str:
    timeouts = {name: duration_text(workload.timeout_ns) for name, workload in workloads.items()}
    return f"timeout {_by_workload(timeouts, workloads)}" if timeouts else ""


def _by_workload(values: Mapping[str, str], workloads: Mapping[str, Workload]) -> str:
    """A value, or each of several with the workloads that have it."""
    names: dict[str, list[str]] = {}
    for name, value in values.items():
        names.setdefault(value, []).append(name)
    return ", ".join(
        value if len(having) == len(workloads) else f"{value} ({', '.join(having)})" for value, having in names.items()
    )
