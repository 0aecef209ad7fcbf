from pathlib import Path

import splitbrain
from splitbrain.experiments.claims.judged import judge_row
from splitbrain.experiments.claims.runs import Scope, plans_for, run
from splitbrain.experiments.claims.table import CLAIMS
from splitbrain.experiments.size.sizing import sizing_of
from splitbrain.experiments.tip.tipping import tipping_of

STORE = Path("runs")

sales = splitbrain.run("shop.yaml", seed=7, store=STORE)
assert sales.ok, sales.verdicts()

standby = splitbrain.run("standby.yaml", store=STORE).runs[0]
assert standby.metrics["confirmed_lost"] == 0
sizing = sizing_of(Path("standby.yaml"), STORE, {"writes": "4000/s"})
assert {one.name: one.figure.m_as("kB/s") for one in sizing.sums if one.name == "log"} == {"log": 800}
assert [one.is_confirmed for one in sizing.held] == [True]

search = tipping_of(Path("tips.yaml"), STORE, trigger=None, seeds=1, sets={}, combined=False, told=lambda runs: None)
asked_again, asked_once = search.find().cases
assert asked_again.places < asked_once.places

claim = next(claim for claim in CLAIMS if claim.id == "C03")
found = {name: run(plans, STORE, lambda plan, summary: None) for name, plans in plans_for(claim, Scope("sim")).items()}
row = judge_row(claim, {"sim": list(found.values())})
assert row.ok, row.because
