"""Runs that are written out by hand, and their periods. All times are in seconds, and waits in ms.

A run lasts 20 s. It has readers and writers in eu and us, and each of those four groups sends every 40 ms. The groups
take turns, so that a request is due every 10 ms. A usual one takes 4 ms. Its requests are in a temporary folder,
where views find them.
"""

import atexit
import shutil
import tempfile
from collections import Counter
from functools import cache
from itertools import count
from pathlib import Path
from string import ascii_lowercase
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace
from support.stores.made_evidence import LATE_FROM_S, ns, plan_with, span

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts, Planned
from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.run_impact import impact_of
from splitbrain.experiments.results.periods.run import CountedRun
from splitbrain.experiments.results.periods.table import period_table
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import LOAD_CHANGE, Cause
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.results.survival import builder

END_S = 20
USERS = tuple(UserGroup(region, "shop", function) for region in ("eu", "us") for function in ("read", "write"))
ERRORS = ("", "timed-out", "connection-reset", "refused: circuit open")
SATURATED = Cause(kind="saturated", servers=("n1",))
_IDS = count()


class Fault(NamedTuple):
    """Faults of one name are the repetitions of one step."""

    name: str
    begin_s: float
    end_s: float = END_S
    is_command: bool = False


class Hit(NamedTuple):
    """What befalls one of `every` so many requests of each chosen group that are due in some time."""

    begin_s: float
    end_s: float
    slot: str = ""  # failed, refused or stale; empty for an answer
    every: int = 1
    who: str = ""  # a region, a function, or both
    wait_ms: float = 4
    until_s: float | None = None  # in place of a wait: they all end at this time
    error: str = ""  # of failed ones; by default two errors take turns, so that neither is a cause
    is_saturated: bool = False
    is_unsent: bool = False  # there are no such requests


class Made(NamedTuple):
    run: Run
    evidence: Evidence

    @property
    def counted(self):
        return CountedRun(self.run.plan, self.evidence.facts, lambda: self.evidence, summary=self.run.summary)

    def with_summary(self, **fields):
        return self._replace(run=self.run._replace(summary=replace(self.run.summary, **fields)))

    def having(self, *harms, **fields):
        """The run with further harms, such as losses, and with other fields of its impact."""
        impact = self.run.impact
        return self.with_summary(impact=replace(impact, harms=(*impact.harms, *harms), **fields))

    def without_requests(self):
        """A copy of the run, whose folder was removed."""
        return self.with_summary(run=str(next(_IDS)), dir=f"{self.run.summary.dir}-removed")


def failed(begin_s, end_s, **fields):
    return Hit(begin_s, end_s, "failed", **fields)


def stale(begin_s, end_s, who="", **fields):
    return Hit(begin_s, end_s, "stale", who=f"{who} read", **fields)


def taking(wait_ms, begin_s, end_s, **fields):
    return Hit(begin_s, end_s, wait_ms=wait_ms, **fields)


def _requests(hits):
    due_ns = np.arange(0, ns(END_S), ns(0.01))
    requests = RequestColumns._make(np.zeros((len(RequestColumns._fields), len(due_ns)), np.int64))
    requests.users[:] = np.arange(len(due_ns)) % len(USERS)
    requests.due_ns[:] = due_ns
    requests.ended_ns[:] = due_ns + ns(0.004)
    requests.sizes[:] = requests.answered[:] = 1
    for hit in hits:
        for index, group in enumerate(USERS):
            if set(hit.who.split()) <= set(group):
                chosen = requests.of(frozenset([index]), span(hit.begin_s, hit.end_s))[:: hit.every]
                _apply(hit, requests, chosen)
    return requests.where(requests.sizes > 0)


def _apply(hit, requests, chosen):
    requests.ended_ns[chosen] = ns(hit.until_s) if hit.until_s else requests.due_ns[chosen] + ns(hit.wait_ms / 1e3)
    requests.sizes[chosen] = not hit.is_unsent
    requests.answered[chosen] = hit.slot != "failed"
    requests.stale[chosen] = hit.slot == "stale"
    requests.late[chosen] = requests.answered[chosen] * (requests.waits_ns[chosen] > ns(LATE_FROM_S))
    requests.causes[chosen] = hit.is_saturated
    if hit.slot == "failed":
        requests.errors[chosen] = ERRORS.index(hit.error) if hit.error else 1 + requests.users[chosen] % 2
    if hit.slot == "refused":
        requests.errors[chosen] = len(ERRORS) - 1


@cache
def _store():
    folder = Path(tempfile.mkdtemp(prefix="made-periods-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder


def made(faults=(), hits=(), *, warm_up_s=0, rates=(100,), **facts):
    """A run with these faults and hits. `rates` are only its plan's, and `facts` replace those of its evidence."""
    spans, planned, occurrences = [], {}, Counter()
    for fault in sorted(faults, key=lambda fault: fault.begin_s):
        occurrences[fault.name] += 1
        spans.append(FaultSpan(fault.name, occurrences[fault.name], span(fault.begin_s, fault.end_s)))
        planned[spans[-1].label] = Planned(fault.name, ns(fault.begin_s), is_command=fault.is_command)
    if len(rates) > 1:
        spans = sorted([*spans, FaultSpan(LOAD_CHANGE, 1, span(5, 5))], key=lambda fault: fault.span.begin_ns)
    fields = {"span": span(warm_up_s, END_S), "faults": tuple(spans), "planned": planned, "users": USERS}
    fields |= {"errors": ERRORS, "causes": (None, SATURATED), "closed_loops": frozenset(), "outages": ()}
    evidence = Evidence(Facts(**fields | {"losses": None, "step_ns": 1} | facts), _requests(hits))

    name = str(next(_IDS))
    folder = _store() / name
    folder.mkdir(parents=True)
    write_evidence(folder, evidence)
    plan = replace(plan_with(rates), chaos=tuple(Step(fault=step, key=step) for step in occurrences))
    names = {"run": name, "dir": str(folder), "experiment": "made", "variant": None, "fabric": "sim"}
    summary = Summary(**names, seed=1, params={}, digest=None, ok=True, impact=impact_of(plan, evidence))
    return Made(Run(plan, summary), evidence)


def _seeds(design):
    return design if isinstance(design, list) else [design]


def named(designs):
    """The runs of some designs, which are called a, b, and so on. Each is a run, or a list with one for each seed."""
    return {name: [seed.run for seed in _seeds(design)] for name, design in zip(ascii_lowercase, designs, strict=False)}


def table_of(*designs):
    return period_table(named(designs))


def shown_of(*designs, with_measures=False):
    return shown_periods(named(designs), with_measures=with_measures)


def rows_of(*designs):
    """By heading, the text of each design's cell, without the row `at the end`."""
    return {row.title: [cell.text for cell in row.cells] for row in shown_of(*designs).rows}


def cells_of(design):
    """By heading, the text of a single design's cell."""
    return {heading: text for heading, (text,) in rows_of(design).items()}


def under_cut(*hits_by_seed, **facts):
    """What a design's cell says of a fault from 5 to 10 s. Each argument has the hits of one seed."""
    return cells_of([made([Fault("cut", 5, 10)], hits, **facts) for hits in hits_by_seed])["5-10 s: cut"]


def cut(*hits, **facts):
    """A run with a fault from 5 to 10 s."""
    return made([Fault("cut", 5, 10)], hits, **facts)


def _under(scenario, design):
    """A design's runs under a scenario. They keep their harms, but their requests are counted beside the calm run's."""
    runs = []
    for seed, one in enumerate(_seeds(design), 1):
        if one.run.summary.impact:
            one = one.having(is_against_calm=not scenario.is_calm)
        plan, summary = one.with_summary(seed=seed).run
        runs.append(Run(replace(plan, scenario=scenario, seed=seed), summary))
    return runs


def survival_of(failures, calm=None):
    """Some designs under scenarios.

    Args:
        failures: by title, each design as for `named`, or a dict of those by place; {} if it lacks that scenario.
        calm: each design without faults, and [] if it has no such run. By default nothing happens in those runs.
    """
    calm = calm or [made() for _ in next(iter(failures.values()))]
    designs = {}
    for column, design in enumerate(calm):
        runs = _under(ScenarioPlan(name="calm", title="calm", is_calm=True), design)
        for row, (title, by_design) in enumerate(failures.items(), 1):
            places = by_design[column] if isinstance(by_design[column], dict) else {"": by_design[column]}
            for place, at_place in places.items():
                runs += _under(ScenarioPlan(name=title, title=title, place=place, row=row), at_place)
        designs[ascii_lowercase[column]] = runs
    return builder.table_of(designs)


def scenarios_of(failures, calm=None, *, with_measures=False):
    """The table of `survival_of` in words."""
    return harm_table(survival_of(failures, calm), with_measures=with_measures)
