"""A row's title says what was done, at any size of cluster. The recorded events are the oracle."""

import re
from collections import Counter
from itertools import product
from pathlib import Path

import pytest
import yaml
from msgspec.structs import asdict, replace
from support.command import splitbrain

from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import RETITLED, row_title
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.scenario import title_at
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.stored_sweeps import PlanIndex

FILE = {
    "name": "titles",
    "workload": {"calls": {"rate": "2/s", "mix": {"read": "100%"}, "timeout": "1s"}},
    "duration": "5s",
    "scenarios": "thorough",
}
CRASH, PAUSE = ({"at": "1s", "for": "1s", kind: {"nodes": "back1"}} for kind in ("crash", "pause"))


def file_of(servers=3, **keys):
    services = {"front": {"nodes": 3, "balancer": {"to": "back"}}, "back": {"nodes": servers, "api": {}}}
    return {key: value for key, value in (FILE | {"services": services} | keys).items() if value}


def plans_of(name=None, **keys):
    plans = unfold(spec_of(tree_of(file_of(**keys), "titles.yaml"), Path("titles.yaml"), {}), fabric="sim")
    return [plan for plan in plans if name in (None, plan.scenario.name)]


def recorded(plan):
    run = InMemoryRun(plan)
    run.run()
    return run.recording()


@pytest.mark.costly
@pytest.mark.parametrize("servers", [3, 9, 30])
def test_a_standard_title_says_who_was_hit(servers):
    plans = {title_at(row_title([plan]), plan.scenario.place): plan for plan in plans_of(servers=servers)}
    for title, stops in {
        "all servers crash-loop at back": [4] * servers,
        "rolling deploy at back": [1] * servers,
        "service killed at back": [1] * servers,
        "machine down at back": [1],
        "two machines down at back.back1+back2": [1, 1],
        "all power off 1 s": [1] * (3 + servers),
    }.items():
        stopped = Counter(stop.node for stop in of_kinds(recorded(plans[title]).events, NodeStopped))
        assert list(stopped.values()) == stops, title
    front, back = range(3), range(3, 3 + servers)
    others = [*front, *back[1:]]
    for title, links in {
        "inbound traffic dropped at back": set(product(others, back[:1])),
        "outbound traffic dropped at back": set(product(back[:1], others)),
        "front cut off from back": {*product(front, back), *product(back, front)},
    }.items():
        run = recorded(plans[title])
        assert {link for rule in run.faults[0].links for link in product(*rule)} == links, title
    assert fault_title(run.faults[0], run) == "front cut off from back"


@pytest.mark.parametrize(
    ("keys", "title"),
    [
        ({"chaos": [CRASH, PAUSE | {"at": "3s"}]}, "crash + pause"),
        ({"chaos": [CRASH], "variants": {"a": {}, "b": {"chaos": [PAUSE]}}}, "crash or pause"),
    ],
)
def test_the_row_of_the_files_schedule_names_its_faults(keys, title):
    assert row_title(plans_of("own", scenarios={"calm": []}, **keys)) == title


@pytest.mark.parametrize(
    ("changes", "title"),
    [
        ({"chaos.0.loss.share": "20%"}, "packet-loss"),
        ({"chaos.0.loss.share": "20%", "title": "20% loss"}, "20% loss"),
        ({"duration": "1min"}, "5% packet loss"),
    ],
)
def test_other_faults_do_not_inherit_a_title(changes, title):
    assert row_title(plans_of("packet-loss", scenarios={"extends": "common", "packet-loss": changes})) == title


def test_stored_runs_get_todays_titles():
    plans = {plan.scenario.name: plan for plan in plans_of()}
    for name, title in RETITLED:
        stored = replace(plans[name], scenario=replace(plans[name].scenario, title=title))
        assert row_title([stored]) == row_title([stored, plans[name]]) == plans[name].scenario.title


@pytest.mark.costly
def test_released_titles_select_a_cell_and_resume_a_sweep(tmp_path):
    (tmp_path / "file.yaml").write_text(yaml.safe_dump(file_of(chaos=[CRASH]), sort_keys=False))
    store, scenarios = tmp_path / "runs", ("--scenario", "link-cut", "--scenario", "own")
    splitbrain("run", tmp_path / "file.yaml", *scenarios, "--jobs", "1", store=store)
    for names in (("link-cut", "one link cut"), ("own", "own schedule")):
        by_name, by_title = (splitbrain("show", "@last-group", "--scenario", name, store=store) for name in names)
        assert (by_title.code, by_title.out) == (0, by_name.out)
    run = find_runs(store, "@last-group")[0]
    retitled = Plan(**asdict(run.plan) | {"scenario": replace(run.plan.scenario, title="other words")})
    assert PlanIndex([retitled]).index_of(run) == 0


def test_a_load_change_names_the_rates_of_the_phases_that_began(tmp_path):
    phases = [{"for": "3s", "rate": f"{rate}/s"} for rate in (10, 20, 30)]
    file = file_of(scenarios=None, workload={"calls": {"phases": phases, "mix": {"read": "100%"}}}, chaos=[CRASH])
    (tmp_path / "load.yaml").write_text(yaml.safe_dump(file, sort_keys=False))
    out = splitbrain("run", tmp_path / "load.yaml", store=tmp_path / "runs").out
    assert "; 10 to 20 requests/s;" in out
    assert "\n3-5 s: load 20/s" in out


@pytest.mark.slow
def test_a_deploy_that_the_end_cuts_off_says_so_and_its_remedy_works(tmp_path):
    ring = {"cluster": {"nodes": 9}, "system": {"dynamo": {"like": "cassandra"}}}
    file = file_of(services=None, scenarios=None, workload={"register": {"rate": "2/s"}}, **ring)
    (tmp_path / "ring.yaml").write_text(yaml.safe_dump(file))

    def screen(*options):
        deploy = ("--set", "scenarios=common", "--scenario", "deploy")
        return " ".join(
            splitbrain("run", tmp_path / "ring.yaml", *deploy, *options, store=tmp_path / "runs").out.split()
        )

    short = screen()
    assert re.search(r"rolling restart at \d of 9 servers", short)
    assert "ready" not in short
    whole = screen("--set", re.search(r"try --set (\S+)", short)[1])
    assert "rolling restart at all servers" in whole
    assert "not tested" not in whole
