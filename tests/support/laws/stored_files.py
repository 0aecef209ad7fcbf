"""Runs drawn files once, however many laws ask for them."""

import hashlib
from typing import NamedTuple

from msgspec.structs import replace
from support.laws.harm_files import NEW_PHASE_S
from support.laws.history_sql import History
from support.stores.listing import runs

import splitbrain
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.survival.builder import survival_of


class Ran(NamedTuple):
    """A run as the product reports it, and as SQL sees it."""

    file: dict
    plan: object
    summary: object
    history: History
    stored: object
    calm: Ran | None = None  # the run against which it is measured

    @property
    def impact(self):
        return self.summary.impact

    @property
    def disturbed_ms(self):
        """When the first fault or change of load came."""
        changes_ms = [NEW_PHASE_S * 1e3] * ("phases" in repr(self.file["workload"]))
        return min([self.history.end_ms, *changes_ms, *(begin_ms for begin_ms, _ in self.history.faults_ms)])

    @property
    def harms(self):
        """Those of its own requests. Against a calm run, the usual ones are that run's."""
        return (*self.impact.start_harms, *(() if self.calm else self.impact.usual_harms), *self.impact.harms)

    def table(self):
        """The table that `run` prints."""
        if self.calm:
            return harm_table(survival_of([Run(run.plan, run.summary) for run in (self.calm, self)]))
        return shown_periods({"drawn": [Run(self.plan, self.summary)]})

    def usual_waits_ms(self):
        usual = self.calm or self
        return usual.history.medians_ms(usual.disturbed_ms)

    def is_closed(self, workload):
        return any("rate" not in repr(one) for one in self.file["workload"] if one["name"] == workload)


def stored_runs(file, store):
    folder = store / hashlib.sha256(repr(file).encode()).hexdigest()[:16]
    if not folder.exists():
        splitbrain.run(file, store=folder, jobs=1)
    return runs(folder)


def _ran(file, run):
    sets = [workload["name"] for workload in file["workload"] if "set" in workload]
    history = History(run.path, run.plan.warm_up_ns / 1e6, run.plan.duration_ns / 1e6, sets=sets)
    return Ran(file, run.plan, run.summary, history, run)


def ran(file, store):
    """The run of a file without scenarios, or that of its only failure against its calm one."""
    found = sorted(stored_runs(file, store), key=lambda run: not run.plan.chaos)
    faulty, *calm = (_ran(file, run) for run in found)
    assert all(scenario_of(one.plan).is_calm for one in calm)
    return against(faulty, *calm) if calm else faulty


def against(faulty, calm):
    """A run measured against a calm one, whatever the seed of that."""
    partner = Run(replace(calm.plan, seed=faulty.plan.seed), calm.summary)
    (_, summary), _ = against_calm([Run(faulty.plan, faulty.summary), partner])
    assert summary.impact.is_against_calm
    return faulty._replace(summary=summary, calm=calm)
