"""The table of designs under scenarios: each cell agrees with its runs, it fits one screen, and it can be gated."""

import io
import json
import random
import re
import shlex
from statistics import median
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace
from support.command import splitbrain as command
from support.search import sized
from support.stores import made_periods
from support.stores.listing import runs as stored_runs

import splitbrain
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.define.scenario import LeftOut, ScenarioPlan
from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import GroupJudgement
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Harm, Impact
from splitbrain.experiments.results.store.timeline import PoolSteps, UserGroup
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.scenarios.words import heads
from splitbrain.experiments.views.tables.markdown import escaped
from splitbrain.experiments.views.terminal.output import console

BASE = {
    "name": "small",
    "system": {"dynamo": {"n": 2, "r": 1, "w": 1}},
    "cluster": {"nodes": 2},
    "workload": {"register": {"rate": "60/s", "timeout": "200ms", "mix": {"write": "100%"}}},
    "duration": "3s",
}
DESIGNS = {"one": {}, "both": {"system": {"dynamo": {"n": 2, "r": 1, "w": 2}}}}
CUT = [{"at": "500ms", "for": "1500ms", "partition": {"between": ["n1", "n2"]}}]
MISS = [{"at": "1s", "for": "1us", "allow_empty": True, "partition": {"between": ["n1", "n2"]}}]
SCENARIOS = {"calm": [], "cut": CUT, "miss": MISS}
# Each request stands for half of the time to its two neighbours. In each window of 50 requests, those from the first
# unserved one to the last share their time equally.
UNSERVED_MS = """
    WITH numbered AS (
        SELECT answered, row_number() OVER due - 1 AS place,
            (lead(intended_ns) OVER due - lag(intended_ns) OVER due) / 2 AS own
        FROM requests WINDOW due AS (ORDER BY intended_ns)
    ), windows AS (
        SELECT min(place) AS earliest, max(place) AS latest, count(*) AS unserved
        FROM numbered WHERE NOT answered GROUP BY place // 50
    )
    SELECT coalesce(sum(own * unserved / (latest + 1 - earliest)), 0) / 1e6
    FROM numbered JOIN windows ON place BETWEEN earliest AND latest
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    return tmp_path_factory.mktemp("scenarios")


@pytest.fixture(scope="module")
def group(store):
    return splitbrain.run(BASE | {"variants": DESIGNS, "scenarios": SCENARIOS}, store=store)


def made_up(group, design, scenario, times_ms, *, seed=1, lost=0, rate=100, **changes):
    """A run in which the users of each workload had one of these downtimes, at this many requests a second."""
    stored = group.runs[0].stored
    pools = [PoolSteps((UserGroup("", str(at), ""),), "", time_ms, False) for at, time_ms in enumerate(times_ms)]
    loss = Harm(kind="lost", users=(), share=None, length_ms=None, spans_ms=(), cause=None, count=lost)
    harms = [loss] * bool(lost) + [
        replace(loss, kind="failed", users=users, share=1, length_ms=ms, spans_ms=((0, ms),), count=rate * ms // 1000)
        for users, ms in zip((pool.groups for pool in pools), times_ms, strict=True)
        if ms
    ]
    impact = Impact(users=tuple(pool.groups[0] for pool in pools), harms=tuple(harms), is_against_calm=True)
    effects = replace(stored.summary.effects, users=replace(stored.summary.users, pools=tuple(pools)))
    plan = replace(stored.plan, variant=design, scenario=scenario, matrix=scenario.point, seed=seed)
    run = f"{design} {scenario.selector} {seed}"
    changes |= {"run": run, "digest": run, "metrics": {"writes_lost": lost}}
    return Run(plan, replace(stored.summary, effects=effects, impact=impact, **changes))


def with_outage(run, time_ms):
    """A made-up run with requests, none of which is answered for some time. It keeps its losses."""
    calm = run.plan.scenario.is_calm
    _, made = (made_periods.made() if calm else made_periods.cut(made_periods.failed(5, 5 + time_ms / 1e3))).run
    losses = (harm for harm in run.impact.harms if harm.kind == "lost")
    impact = replace(made.impact, harms=(*made.impact.harms, *losses), is_against_calm=not calm)
    return Run(run.plan, replace(run.summary, run=made.run, dir=made.dir, impact=impact))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sized(3, search=6)))
def test_each_cell_agrees_with_sql_over_its_runs_made_alone(tmp_path, seed):
    draw = random.Random(seed)
    scenarios = {"calm": []} | {
        fault: [{"at": f"{draw.randint(300, 900)}ms", "for": "1s", fault: {"nodes": draw.choice(("n1", "all"))}}]
        for fault in draw.sample(("crash", "kill", "pause", "power_loss"), 2)
    }
    file = BASE | {"seed": seed, "repeat": 1 + seed % 3}
    cells = splitbrain.run(file | {"variants": DESIGNS, "scenarios": scenarios}, store=tmp_path).scenarios()
    assert len(cells) == 6
    assert any(cell["downtime_ms"] for cell in cells)
    for cell in cells:
        alone = splitbrain.run(file | DESIGNS[cell["design"]] | {"chaos": scenarios[cell["scenario"]]}, store=tmp_path)
        by_sql = (run.history().query("requests", UNSERVED_MS).fetchall()[0][0] for run in alone.runs)
        assert cell["downtime_ms"] == median(run.metrics["downtime_ms"] for run in alone.runs)
        assert cell["downtime_ms"] == pytest.approx(median(by_sql), abs=0.01)


def test_a_cell_has_the_worst_median_and_the_marks_of_any_place(group):
    times_ms = {"a": (0, 1000, 1100), "b": (2000, 2000, 2000)}
    runs = [
        made_up(group, "d", ScenarioPlan(name="cut", title="cut", place=place), [time_ms], seed=seed, lost=not time_ms)
        for place, own in times_ms.items()
        for seed, time_ms in enumerate(own)
    ]
    (cell,) = survival_of(runs).records()
    assert (cell["downtime_ms"], cell["place"], cell["marks"]) == (2000, "b", ["lost_writes"])
    assert cell["run"] == runs[0][1].run
    assert [[harm["kind"] for harm in one["harms"]] for one in (cell, *cell["places"])] == [["lost"]] * 2 + [["failed"]]


@pytest.mark.parametrize(("rate", "place"), [(2, ""), (100, "b")])
def test_no_place_is_the_worst_by_chance(group, rate, place):
    times_ms = {"a": 1000, "b": 2000}
    runs = [
        made_up(group, "d", ScenarioPlan(name="cut", title="cut", place=at), [time_ms], rate=rate)
        for at, time_ms in times_ms.items()
    ]
    (cell,) = survival_of(runs).records()
    assert (cell["downtime_ms"], cell["place"]) == (2000, place)


def test_writes_that_all_designs_lose_at_one_service_hide_no_other_loss(group):
    lost = {("good", "db"): 1, ("good", "app"): 0, ("bad", "db"): 1, ("bad", "app"): 1}
    table = survival_of(
        made_up(group, design, ScenarioPlan(name="kill", title="kill", place=at), [0], lost=count)
        for (design, at), count in lost.items()
    )
    is_fine = {row.title: [cell.is_fine for cell in row.cells] for row in harm_table(table).rows}
    assert is_fine == {"kill at db": [False, False], "kill at app": [True, False]}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(10))
def test_a_service_that_no_design_survives_hides_no_difference(group, seed):
    draw = random.Random(seed)
    good_ms = {(name, place): draw.randrange(3000) for name in ("kill", "pause") for place in ("app", "db")}
    name, place = draw.choice(list(good_ms))
    good_ms |= {("kill", "proxy"): 10_000, ("pause", "proxy"): 10_000}
    runs = [
        with_outage(made_up(group, design, ScenarioPlan(name=row, title=row, place=at), [time_ms]), time_ms)
        for design, own in {"good": good_ms, "bad": good_ms | {(name, place): 9000}}.items()
        for (row, at), time_ms in own.items()
    ]
    (row,) = (row for row in harm_table(survival_of(runs)).rows if row.cells[0].text != row.cells[1].text)
    assert (row.names, row.places) == ((name,), (place,))


@pytest.mark.costly
def test_the_leader_is_the_worst_place_and_its_region_is_named(tmp_path):
    down = {"places": "servers", "chaos": [{"at": "$start", "for": "2s", "pause": {"nodes": "$place"}}]}
    raft = {"raft": {"election_timeout": "1s..2s", "heartbeat": "300ms"}}
    cluster = {"regions": {"us-east-1": 1, "us-east-2": 1, "us-west-2": 1}}
    workload = {"register": {"rate": "40/s", "timeout": "400ms"}}
    file = BASE | {"system": raft, "cluster": cluster, "workload": workload, "scenarios": {"down": down}}
    table = survival_of(Run(run.stored.plan, run.stored.summary) for run in splitbrain.run(file, store=tmp_path).runs)
    assert table.failures[0].cells[0].place == "leader"
    (leader,) = {run.first_leader for _, run in table.runs}
    assert heads(table)[0].removesuffix(")").partition(" (leader in ")[2] in (leader, leader.rpartition("-")[0])


@pytest.mark.costly
def test_only_waits_that_users_notice_are_marked(tmp_path):
    def delayed(time):
        return [{"at": "1s", "for": "1500ms", "delay": {"nodes": "all", "time": time, "direction": "out"}}]

    scenarios = {"calm": [], "slight": delayed("200us"), "slow": delayed("150ms"), "disks": {"cluster.fsync": "150ms"}}
    workload = {"register": BASE["workload"]["register"] | {"timeout": "1s"}}
    cells = splitbrain.run(BASE | {"workload": workload, "scenarios": scenarios}, store=tmp_path).scenarios()
    assert [cell["scenario"] for cell in cells if "slower" in cell["marks"]] == ["slow", "disks"]


@pytest.mark.costly
def test_more_stale_reads_than_usual_are_marked(tmp_path):
    workload = {"register": {"rate": "150/s", "keys": 2, "timeout": "200ms"}}
    cluster = {"regions": {"us-east-1": 1, "us-east-2": 1}}
    file = BASE | {"cluster": cluster, "workload": workload, "scenarios": SCENARIOS}
    calm, cut, miss = splitbrain.run(file, store=tmp_path).scenarios()
    assert all("stale" in [harm["kind"] for harm in cell["usual_harms"]] for cell in (calm, cut, miss))
    assert ["stale_reads" in cell["marks"] for cell in (calm, cut, miss)] == [False, True, False]


@pytest.mark.costly
def test_a_design_that_answers_nobody_has_no_downtime_of_zero(tmp_path):
    workload = {"register": BASE["workload"]["register"] | {"timeout": "100us"}}
    calm, cut, _ = splitbrain.run(BASE | {"workload": workload, "scenarios": SCENARIOS}, store=tmp_path).scenarios()
    assert calm["downtime_ms"] > 2000
    assert cut["downtime_ms"] is None
    assert [harm["kind"] for harm in cut["usual_harms"]] == ["failed", "check"]  # no request succeeded


def test_users_who_are_always_down_hide_no_others(group):
    calm = made_up(group, "d", ScenarioPlan(name="calm", title="calm", is_calm=True), [3000, 0])
    cuts = [made_up(group, "d", ScenarioPlan(name="cut", title="cut", place=at), [3000, 1000]) for at in "ab"]
    cell = survival_of([calm, *cuts]).records()[1]
    assert (cell["downtime_ms"], cell["place"]) == (1000, "")


def test_a_fault_that_hit_nothing_has_no_value(group):
    assert [cell["downtime_ms"] for cell in group.scenarios() if cell["scenario"] == "miss"] == [None, None]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("designs", [1, 2, 3, pytest.param(12, marks=pytest.mark.slow)])
def test_fifteen_failures_all_stand_on_the_screen(group, designs):
    """Blocks are read from the store, so from three designs on these made-up runs have the screen of `--full`."""
    draw, left_out = random.Random(designs), (LeftOut("disk", "disk stalled", "it has no disk " * 9),)
    rows = [ScenarioPlan(name=f"s{row}", title=f"long failure no {row:02}", row=row) for row in range(1, 16)]
    cases = [ScenarioPlan(name="calm", title="calm", is_calm=True)]
    cases += [replace(row, place=place) for row in rows for place in ("leader", "us-east-1/us-east-2")]
    runs = []
    for design in [f"{draw.choice(('r', 'local-quorum', 'everywhere'))}-{number}" for number in range(designs)]:
        for case in cases:
            time_ms = draw.choice((0, 30, 2700, 64_000))
            marks = {"ok": draw.random() < 0.9, "too_small": draw.random() < 0.1, "lost": int(draw.random() < 0.1)}
            run = made_up(group, design, replace(case, left_out=left_out), [time_ms], **marks)
            runs.append(with_outage(run, time_ms))
    done = [Finished(path=group.runs[0].stored.path, plan=plan, summary=run, recording=None) for plan, run in runs]
    out = io.StringIO()
    together = GroupJudgement((), (), ok=False)
    print_runs(console(out), done, "g1", together, total=len(done), is_full=designs > 2, ending=ending_of(done))
    lines = out.getvalue().splitlines()
    assert list(dict.fromkeys(re.findall(r"long failure no \d+", out.getvalue()))) == [row.title for row in rows]
    assert max(len(line) for line in lines if "splitbrain" not in line) <= 80
    assert harm_table(survival_of(runs)).usual.title in out.getvalue()
    assert "left out: disk stalled" in out.getvalue()


@pytest.mark.costly
def test_the_printed_command_names_the_worst_cell(group, store):
    (line,) = (line for line in command("show", group.group, store=store).out.splitlines() if "why:" in line)
    worst = max(group.scenarios(), key=lambda cell: cell["downtime_ms"] or 0)
    assert command("show", *shlex.split(line)[3:], "--json", store=store).document["run"] == worst["run"]
    assert "needs --variant" in command("show", group.group, "--scenario", "cut", store=store).err


def test_a_variant_alone_shows_its_runs(group, store):
    runs = command("show", group.group, "--json", store=store).document["runs"]
    shown = command("show", group.group, "--variant", "both", "--json", store=store).document["runs"]
    assert [run["run"] for run in shown] == [run["run"] for run in runs if run["variant"] == "both"]
    assert "did you mean both?" in command("show", group.group, "--variant", "btoh", store=store).err


def test_an_opened_cell_has_all_harms_of_its_run(group, store):
    (cell,) = (one for one in group.scenarios() if (one["design"], one["scenario"]) == ("both", "cut"))
    shown = command("show", group.group, "--variant", "both", "--scenario", "cut", store=store).out
    harms = splitbrain.load_run(cell["run"], store=store).harms
    assert harms
    assert all(harm.text in shown.partition("\n\n")[0] for harm in harms)


def test_a_run_has_the_same_harms_in_its_group_its_cell_and_python(group, store):
    document = command("show", group.group, "--json", store=store).document
    assert document["scenarios"]["cells"] == group.scenarios()
    runs = {run["run"]: run for run in document["runs"]}
    for cell in group.scenarios():
        alone = command("show", cell["run"], "--json", store=store).document
        for key in ("harms", "usual_harms", "outages"):
            assert cell[key] == runs[cell["run"]][key] == alone[key]
        harms = splitbrain.load_run(cell["run"], store=store).harms
        assert [(one.kind, one.share) for one in harms] == [(one["kind"], one["share"]) for one in cell["harms"]]


@pytest.mark.slow
def test_the_screen_markdown_and_junit_have_the_same_statements(tmp_path):
    file, results = tmp_path / "small.yaml", tmp_path / "results.xml"
    scenarios = {"calm": [], "cut": {"title": "a | <b>*c*", "chaos": CUT}, "miss": MISS}
    file.write_text(json.dumps(BASE | {"variants": DESIGNS, "scenarios": scenarios}))
    screen = command("run", str(file), "--junit", str(results), store=tmp_path).out
    markdown = command("show", "small", "--markdown", store=tmp_path).out
    assert markdown.strip() in "".join(ElementTree.parse(results).getroot().itertext())
    assert r"| a \| \<b\>\*c\* |" in markdown
    assert "both is worse" in screen
    assert "both is worse" in markdown
    for row in harm_table(survival_of(Run(run.plan, run.summary) for run in stored_runs(tmp_path))).all_rows:
        for statement in (one for cell in row.cells for one in cell.statements):
            assert escaped(statement.text) in markdown
            assert set(statement.text.split()) <= set(screen.replace(";", " ").split())


def changed(document):
    return {loss["point"] for outcome in document["outcomes"] for loss in outcome["losses"]}


@pytest.mark.slow
def test_designs_are_compared_within_each_schedule_of_a_matrix(tmp_path):
    group = splitbrain.run(BASE | {"variants": DESIGNS, "matrix": {"chaos": [[], CUT]}}, store=tmp_path)
    compared = splitbrain.compare(group)
    assert [side["title"] for side in compared.to_json()["sides"]] == list(DESIGNS)
    assert len(compared.to_json()["points"]) == 2
    assert "{" not in compared.text().replace("`final: {}`", "")


@pytest.mark.slow
def test_two_groups_are_gated_cell_by_cell(group, store, tmp_path):
    one_copy = SCENARIOS | {"cut": {"chaos": CUT, "system": BASE["system"]}}
    before = splitbrain.run(BASE | {"variants": DESIGNS, "scenarios": one_copy}, store=store)
    gated = ("compare", before.group, group.group, "--fail-on", "worse")
    document = command(*gated, "--json", "--junit", str(tmp_path / "gate.xml"), store=store).document
    assert changed(document) == {"both: cut"}
    assert re.search(r"fails \d+ requests, not 0 \(both: cut\)", document["gate"]["reason"])
    assert sum(suite.get("failures") != "0" for suite in ElementTree.parse(tmp_path / "gate.xml").getroot()) == 1
    assert command(*gated, "--markdown", store=store).out.count("| without a fault") == 1


@pytest.mark.costly
def test_sides_that_differ_only_in_faults_are_gated(group, store):
    document = command(
        "compare", group.group, "--group-by", "scenario", "--fail-on", "worse", "--json", store=store
    ).document
    assert document["gate"]["outcome"] == "failed"


@pytest.mark.slow
def test_designs_without_a_shared_place_are_compared_at_their_worst(tmp_path):
    regions = {"one": {"us-east-1": 1, "us-east-2": 1}, "both": {"eu-west-1": 1, "eu-west-2": 1}}
    variants = {name: DESIGNS[name] | {"cluster": {"regions": own}} for name, own in regions.items()}
    cut = {"places": "regions", "chaos": [{"at": "$start", "for": "$length", "region_cut": {"region": "$place"}}]}
    workload = {"register": BASE["workload"]["register"] | {"rate": "10/s"}}
    file = BASE | {"cluster": {}, "workload": workload, "variants": variants, "scenarios": {"cut": cut}}
    document = splitbrain.compare(splitbrain.run(file, store=tmp_path)).to_json()
    assert "cut at the worst target" in changed(document)


@pytest.mark.slow
def test_equal_designs_seldom_fail_the_gate(tmp_path):
    """The seeds are fixed, so the bound is one in twenty, rounded down. Only a search can show that rate."""
    repeat, comparisons = sized((4, 4), search=(8, 20))
    workload = {"register": {"rate": "20/s", "timeout": "500ms"}}
    file = BASE | {"system": "raft", "cluster": {"nodes": 3}, "workload": workload, "scenarios": "common"}
    file["repeat"] = repeat
    runs, draw, alarms = [run.stored for run in splitbrain.run(file, store=tmp_path).runs], random.Random(0), 0
    for _ in range(comparisons):
        seeds = draw.sample(range(1, repeat + 1), 2 * draw.randint(1, repeat // 2))
        sides = [Runs(str(half), [run for run in runs if run.plan.seed in seeds[half::2]]) for half in (0, 1)]
        alarms += gate_of(compare_sides(sides, with_shift=False), "worse").outcome == "failed"
    assert alarms <= comparisons // 20
