"""What users stored with a release opens whole, and runs again: the folders here were made by these releases."""

import ast
import importlib
import json
import re
import shutil
import subprocess
import sys

import duckdb
import pytest
from support.command import ROOT, refused
from support.command import splitbrain as called
from support.real_servers import needs, run_unprivileged
from support.releases import DIGESTS, FINDINGS, LAST, RELEASED, keeps_digest_here, relocated, runs_program
from support.toolchains import needs_stepper

import splitbrain
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.code_digest import syntax_of
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.measure.checkers.table import needs_final_reads
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import METRICS, metric_definition
from splitbrain.experiments.measure.metrics.phases import PHASES
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.store.user_code import kept_code

STORES = sorted(RELEASED.glob("*/store"))
EXPECTED = [
    pytest.param(store / name, run, id=name)
    for store in STORES
    for name, run in json.loads(store.with_suffix(".json").read_text()).items()
]
"""Each stored run, and what the release itself read out of it."""
CORRECTED = {
    "dae22fa5": {"invariants": "unknown"},  # with record: messages they were not checked
    "aed0c038": {"invariants": "unknown"},  # its services state none
    "13ee96c3": {"delivered": "unknown"},  # no message was sent
    "636556e6": {"delivered": "unknown"},  # no message was sent
    "f9b057fa": {"events-told": "unknown"},  # no order was sent
}
"""Run id -> the verdicts that its release gave wrongly, as they are today."""
UNCHANGED = ("released-bully", "released-raft", "released-groups", "released-rush", "released-shop")
"""Runs of systems that tend to repeat in later revisions."""
SIMULATED = [
    plan
    for plan in sorted(RELEASED.glob("*/store/2*/plan.json"))
    if '"fabric": "sim"' in plan.read_text() and "virtual-server" not in plan.parent.name
]
"""Plans that give the same run on any machine. That of a real server depends on its binaries."""
WITHOUT_SERVERS = ("8c98307", "d2d33dd", "3bfab59")
"""Releases whose histories lack the column `server`."""
REDEFINED = (
    *("operations", "ok", "failed", "unanswered", "availability", "longest_outage_ms"),
    *(name for name, metric in METRICS.items() if metric.needs_final_reads),
)
"""The metrics whose stored values give way to today's."""
OF_STALE_READS = ("stale_reads_share", "stale_age_max_ms")
"""So do these, in a store that keeps only the last write."""
COUNTS = """
    SELECT count(*) FILTER (answered), count(*) FILTER (NOT answered) FROM read_parquet($history)
    WHERE intended_ns >= $begin_ns AND intended_ns < $end_ns
"""
LONGEST_GAP_MS = """
    WITH answers AS (
        SELECT region, workload, function, unnest([$begin_ns, if(answered, return_ns, $begin_ns), $end_ns]) AS time_ns
        FROM read_parquet($history)
    ), gaps AS (
        SELECT time_ns - lag(time_ns) OVER (PARTITION BY region, workload, function ORDER BY time_ns) AS length_ns
        FROM answers WHERE time_ns BETWEEN $begin_ns AND $end_ns
    )
    SELECT max(length_ns) / 1e6 FROM gaps
"""
"""The longest time without an answer to some group of users, whether or not any request was waiting."""
ADVICE = "if runs are meant to change, raise REVISION, and write the upgrade step"
DIFFERS, MAY_DIFFER = "the rerun differs from the stored run", "the rerun may differ from the stored run"


def cases(files):
    return [
        pytest.param(file, id=f"{file.parent.name}/{file.name}", marks=[needs_stepper] if runs_program(file) else [])
        for file in files
    ]


def release(store):
    return store.parent.name


def results_of(run):
    """What a script relies on: `ok`, and the names of the metrics."""
    return {f"ok = {run.ok}", *run.metrics}


def has_outdated_import(folder):
    """Whether the Python files that a run has kept import something of splitbrain's by a name that it has no more."""
    code = kept_code(folder)
    for source in (*code.files, *code.modules.values()) if code else ():
        for node in syntax_of(source.text):
            if isinstance(node, ast.Import) and any(is_gone(alias.name) for alias in node.names):
                return True
            if isinstance(node, ast.ImportFrom) and any(is_gone(node.module or "", one.name) for one in node.names):
                return True
    return False


def is_gone(module, name=None):
    """Whether a module of splitbrain's, or a name in it, can't be imported."""
    package = module.partition(".")[0]
    if package != "splitbrain":
        return package in ("actors", "chaos", "cluster", "experiments")
    try:
        imported = importlib.import_module(module)
    except ImportError:
        return True
    return name is not None and not hasattr(imported, name) and is_gone(f"{module}.{name}")


def copy_of_run(folder, store):
    """Reading its metrics writes to the cache of its store."""
    return splitbrain.load_run(shutil.copytree(folder, store / folder.name))


def says(sentence, document):
    return any(sentence in note for note in document.get("notes", ()))


@pytest.fixture(params=STORES, ids=release)
def store(request, tmp_path):
    """A release's store, where commands may write beside the runs."""
    return shutil.copytree(request.param, tmp_path / "runs")


def command(*words, store, codes=(0,)):
    """What a command answers."""
    said = called(*words, store=store)
    assert said.code in codes, said.err
    return said


@pytest.mark.costly
def test_each_group_opens_with_what_its_release_read(store, request):
    expected = json.loads(request.node.callspec.params["store"].with_suffix(".json").read_text())
    groups = {}
    for folder, run in expected.items():
        origin = json.loads((store / folder / "plan.json").read_text())["origin"]
        groups.setdefault(origin["group"], {})[origin["run"]] = run["ok"], run["latency_p50_ms"], run["operations"]
    for group, runs in groups.items():
        if f"{group}-2" in groups:  # a sweep's id leads to its newest group
            continue
        result = splitbrain.load_runs(group, store=store)
        counts = dict(result.history().aggregate("run, count(*)").fetchall())
        assert runs == {
            row["run"]: (row["ok"], row.get("latency_p50_ms"), counts.get(row["run"], 0)) for row in result.metrics()
        }


def test_d2d33dd_has_a_stored_run_of_each_of_its_systems():
    plans = [splitbrain.load_run(folder).stored.plan for folder in (RELEASED / "d2d33dd" / "store").glob("2*")]
    assert len({part.system.name for plan in plans for part in plan.parts} & set(SYSTEMS)) == 46


@pytest.mark.sampled(every=20)
@pytest.mark.parametrize(("folder", "expected"), EXPECTED)
def test_a_run_is_read_whole(folder, expected, tmp_path):
    run = copy_of_run(folder, tmp_path)
    stored = json.loads((folder / "summary.json").read_text())["metrics"]
    recording = run.recording()
    assert {
        "ok": run.ok,
        "operations": len(recording.history),
        "events": len(list(recording.events)),
        "faults": [fault.fault for fault in recording.faults],
        "verdicts": {name: verdict.valid for name, verdict in run.verdicts.items()},
        "metrics": len(stored),
        "latency_p50_ms": run.metrics.get("latency_p50_ms"),
    } == expected
    names = (MetricName.parse(name) for name, _ in stored.items() - run.metrics.items())
    changed = {name.metric for name in names if not any(map(name.get, PHASES))}  # phases are redefined too
    keeps_last_write = any(service.keeps_last_write for service in recording.known_of.values())
    assert changed <= {*REDEFINED, *(OF_STALE_READS if keeps_last_write else ())}
    if run.stored.plan.final is None:
        assert not [name for name in run.metrics if metric_definition(name).needs_final_reads]


@pytest.mark.parametrize("folder", [case.values[0] for case in EXPECTED], ids=lambda folder: folder.name)
def test_the_corrected_metrics_of_a_run_are_those_of_its_history(folder, tmp_path):
    run = copy_of_run(folder, tmp_path)
    plan, metrics = run.stored.plan, run.metrics
    values = {"history": str(folder / "history.parquet"), "begin_ns": plan.warm_up_ns, "end_ns": plan.duration_ns}
    ((longest_gap_ms,),) = duckdb.execute(LONGEST_GAP_MS, values).fetchall()
    if plan.final is None:  # on Ray, the first release sent a few requests after the end, which count too
        values["end_ns"] *= 2
    ((answered, unanswered),) = duckdb.execute(COUNTS, values).fetchall()
    failed = unanswered + metrics.get("unsent", 0)
    assert metrics.get("failed", 0) == failed
    if answered + failed:
        assert metrics["longest_outage_ms"] <= min(longest_gap_ms, metrics["no_answers_ms"])
    if answered + failed and all(workload.is_open for workload in workloads_of(plan)):
        assert metrics["availability"] == pytest.approx(answered / (answered + failed))


@pytest.mark.sampled(every=43)
@pytest.mark.parametrize(("folder", "expected"), EXPECTED)
def test_a_run_is_judged_again(folder, expected):
    """By today's checkers, from what was recorded then."""
    run = splitbrain.load_run(folder)
    verdicts = judge_run(run.stored.plan, run.recording()).verdicts
    expected = {"verdicts": expected["verdicts"] | CORRECTED.get(folder.name.rpartition("-")[2], {})}
    if run.stored.plan.final is None:  # without final reads, a check of losses can't pass
        passed = [name for name, valid in expected["verdicts"].items() if valid is True]
        expected["verdicts"] |= dict.fromkeys(filter(needs_final_reads, passed), "unknown")
    assert {name: verdict.valid for name, verdict in verdicts.items() if name in expected["verdicts"]} == expected[
        "verdicts"
    ]


@pytest.mark.sampled(every=51)
@pytest.mark.parametrize("plan", cases(SIMULATED))
def test_a_plan_runs_again_and_says_if_it_differs(plan, tmp_path):
    before = splitbrain.load_run(plan.parent)
    file = relocated(plan, tmp_path) if runs_program(plan) else plan
    said = called("run", file, "--json", store=tmp_path / "runs")
    if has_outdated_import(plan.parent):
        assert re.search("ImportError|ModuleNotFoundError", refused(said))
        return
    assert said.code in (0, 1), said.err
    (document,) = said.document["runs"]
    run = splitbrain.load_run(document["dir"])
    assert (run.stored.state, run.stored.plan.revision) == ("complete", REVISION)
    is_same = run.stored.summary.digest == before.stored.stored_summary.digest
    if file == plan:
        assert says(DIFFERS, document) == (not is_same)
    else:  # a copy has no digest beside it
        assert says(MAY_DIFFER, document) == (before.stored.plan.revision != REVISION)
    if before.stored.plan.revision == REVISION:
        assert is_same if keeps_digest_here(plan) else run.recording().history == before.recording().history, ADVICE
        assert results_of(before) <= results_of(run)


@pytest.mark.costly
@pytest.mark.ray
@needs("redis-server")
def test_a_plan_of_a_real_server_runs_again(tmp_path):
    shutil.copy(next(RELEASED.glob("3bfab59/store/*-redis-*/plan.json")), tmp_path)
    said = run_unprivileged("run", "plan.json", folder=tmp_path)
    assert said.code == 0, said


@pytest.mark.costly
def test_every_command_that_reads_a_store_reads_this_one(store, tmp_path):
    runs = sorted(path.name for path in store.glob("2*"))
    assert len(command("list", "--json", store=store).document["runs"]) == len(runs)
    for name in runs:
        assert command("show", name, "--json", store=store).document
        assert command("check", name, "--json", store=store, codes=(0, 1)).document
        command("report", name, "--out", tmp_path / "page.html", store=store)
    assert command("compare", runs[0], runs[1], "--json", store=store, codes=(0, 1)).document
    assert str(len(runs)) in command("sql", "SELECT count(*) AS runs FROM runs", "--json", store=store).out
    traced = next(name for name in runs if '"record": "messages"' in (store / name / "plan.json").read_text())
    command("trace", traced, "--out", tmp_path / "trace.json", store=store)


@pytest.mark.sampled(every=11)
@pytest.mark.parametrize("file", cases(FINDINGS))
def test_a_counterexample_fails_in_the_same_way_or_is_not_called_fixed(file, tmp_path):
    text = file.read_text()
    header = header_of(text)
    said = command("replay", relocated(file, tmp_path), "--json", store=tmp_path, codes=(1, 3))
    replayed = said.document
    if header.revision == REVISION:
        assert replayed["fails"], ADVICE
        if keeps_digest_here(file):
            assert replayed["digest"] == DIGESTS.get(file, replayed["recorded"]), ADVICE
        reason = replayed["violated"][replayed["violation"]]
        assert re.sub(r"\W", "", reason.split(";")[0]) in re.sub(r"\W", "", text)
    elif replayed["fails"]:
        assert (says(DIFFERS, replayed), says(MAY_DIFFER, replayed)) == (replayed["same"] is False, not header.digest)
    else:
        assert replayed["fails"] is None
        assert says("a pass proves nothing", replayed)


def test_a_play_that_was_saved_as_a_plan_runs_again(tmp_path):
    (play,) = RELEASED.glob("3bfab59/store/played/*.json")
    (run,) = command("run", play, "--json", store=tmp_path, codes=(0, 1)).document["runs"]
    assert says(MAY_DIFFER, run)


@pytest.mark.costly
def test_a_counterexample_beside_a_test_does_not_pass_silently(tmp_path):
    folder = shutil.copytree(RELEASED / "3bfab59/programs/payments", tmp_path / "payments")
    (saved,) = folder.glob("counterexamples/**/*.yaml")
    before = saved.read_text()
    words = [sys.executable, "-m", "pytest", "--color=no", "payments_tests.py"]
    printed = subprocess.run(words, cwd=folder, env={}, capture_output=True, text=True, check=False).stdout
    assert "A saved counterexample still fails" in printed or "a pass proves nothing" in printed
    assert saved.read_text() == before


@pytest.mark.costly
@pytest.mark.parametrize("store", [store for store in STORES if any(store.glob("*-ray-*"))], indirect=True, ids=release)
def test_a_flight_is_replayed(store):
    for flight in store.glob("*-ray-*"):
        codes = (0,) if splitbrain.load_run(flight).stored.plan.revision == REVISION else (0, 1)
        replayed = command("replay", flight, "--json", store=store, codes=codes).document
        assert says(DIFFERS, replayed) == (not replayed["same"])


@pytest.mark.costly
@pytest.mark.parametrize("script", sorted(LAST.glob("programs/**/from_python.py")), ids=lambda path: path.parent.name)
def test_programs_of_the_last_release_run(script, tmp_path):
    """Its documents' examples: the library, a mutant of one's own, and the choice of a design for an objective."""
    folder = shutil.copytree(script.parent, tmp_path / "programs")
    done = subprocess.run(
        [sys.executable, script.name],
        cwd=folder,
        env={"PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    if (folder / "mine.py").exists():
        mutant = f"system.raft.mutant={folder / 'mine.py'}:AnswersTooSoon"
        command("run", ROOT / "experiments/catalog/leader-election.yaml", "--set", mutant, store=tmp_path, codes=(0, 1))


@pytest.mark.costly
def test_a_run_and_its_repetition_by_today_have_the_same_figures(store):
    """What a metric means may have changed since; the same operations give the same values all the same."""
    run = next(path for path in sorted(store.glob("2*")) if any(name in path.name for name in UNCHANGED))
    again = json.loads(command("run", str(run / "plan.json"), "--json", store=store).out)
    told = json.loads(command("compare", run.name, again["runs"][0]["run"], "--all", "--json", store=store).out)
    if says(DIFFERS, again["runs"][0]):
        pytest.skip("today's emulator gives another run")
    assert told["identical"]
    assert {row["word"] for row in told["metrics"] if row["shown"]} == {"identical"}


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / "4e8ac39/store"], indirect=True, ids=release)
def test_a_group_with_variants_and_seeds_is_shown_and_compared(store, tmp_path):
    runs = [splitbrain.load_run(folder).stored for folder in store.glob("*-released-users-*")]
    (group,) = {run.origin.group for run in runs}
    command("show", group, store=store)
    command("report", group, "--out", tmp_path / "page.html", store=store)
    sides = command("compare", group, "--json", store=store).document["sides"]
    assert [sorted(side["seeds"]) for side in sides] == [[1, 2, 3], [1, 2, 3]]
    assert {run for side in sides for run in side["runs"]} == {run.origin.run for run in runs}


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / name / "store" for name in WITHOUT_SERVERS], indirect=True, ids=release)
def test_old_histories_have_no_servers_also_beside_new_ones(store):
    def runs_with_servers():
        query = "SELECT count(DISTINCT run) AS runs FROM history WHERE server IS NOT NULL"
        return called("sql", query, store=store).out.split()[-1]

    assert runs_with_servers() == "0"
    file = {"name": "new", "cluster": {"nodes": 1}, "system": "raft", "duration": "1s"}
    splitbrain.run(file | {"workload": {"register": {"rate": "20/s"}}}, store=store)
    assert runs_with_servers() == "1"


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / "8cb6d9d/store"], indirect=True, ids=release)
def test_a_group_with_scenarios_is_shown_as_its_table(store):
    table = command("show", "released-failover", store=store).out
    assert re.search(r"down +outage for 1\.1 s +outage for 1 s\n( +\(14 failed\);){2}", table), table
    command("show", "released-failover", "--variant", "raft", "--scenario", "down", store=store)


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / "90b72ae/store"], indirect=True, ids=release)
@pytest.mark.parametrize(("group", "runs"), [("released-harms", 6), ("s06b1a85c", 4)], ids=["scenarios", "sweep"])
def test_a_group_with_harms_is_shown_and_reported(store, group, runs, tmp_path):
    assert len(command("show", group, "--json", store=store).document["runs"]) == runs
    command("show", group, store=store)
    command("report", group, "--out", tmp_path / "page.html", store=store)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("run_id", "kind", "text"),
    [
        ("d86df4b9", "failed", "outage for 2 s (54 failed; 23 slow)"),  # it had 1.5 s, and the stall apart
        ("d26f46bc", "slow", "77% slow for 2 s: 160 ms"),  # it had 78%
        ("3ae234d0", "failed", "outage for 1.1 s (14 failed)"),
    ],
)
def test_a_run_keeps_the_worst_harm_that_its_release_showed(run_id, kind, text, tmp_path):
    (folder,) = shutil.copytree(RELEASED / "90b72ae/store", tmp_path / "store").glob(f"*-{run_id}")
    stored = json.loads((folder / "summary.json").read_text())["impact"]["harms"][0]
    worst = splitbrain.load_run(folder).harms[0]
    assert (stored["kind"], worst.kind, worst.text) == (kind, kind, text)


@pytest.mark.costly
def test_a_run_without_final_reads_has_no_loss_although_its_release_showed_one(tmp_path):
    (folder,) = shutil.copytree(RELEASED / "90b72ae/store", tmp_path / "store").glob("*-e79973d6")
    stored = json.loads((folder / "summary.json").read_text())["impact"]["harms"][0]
    run = splitbrain.load_run(folder)
    assert (run.stored.plan.final, stored["kind"]) == (None, "lost")
    assert "lost" not in {harm.kind for harm in run.harms}


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / "ef2f991/store"], indirect=True, ids=release)
@pytest.mark.parametrize(
    ("name", "group", "runs"),
    [("released-racks", "g46a31e11", 3), ("se044975a", "se044975a-2", 2), ("released-sweep~1", "se044975a", 2)],
    ids=["racks", "repeated sweep", "first sweep"],
)
def test_a_name_leads_to_the_same_finished_group(store, name, group, runs, tmp_path):
    stored = splitbrain.load_runs(name, store=store)
    assert (stored.group, len(stored.runs), stored.ok) == (group, runs, True)
    command("show", name, store=store)
    command("report", name, "--out", tmp_path / "page.html", store=store)


@pytest.mark.parametrize("store", [RELEASED / "49eeb5e/store"], indirect=True, ids=release)
def test_a_store_with_the_cache_of_a_release_gives_its_table_of_designs(store):
    rows = command("compare", "released-disks", "--json", store=store).document["table"]["rows"]
    medians = {row["settings"]["cluster.fsync"]: row["values"]["latency_p50_ms"] for row in rows}
    assert medians == {"1ms": 2.5889, "5ms": 10.601401, "20ms": 43.131841}


@pytest.mark.parametrize("store", [RELEASED / "ec6ae12/store"], indirect=True, ids=release)
def test_a_run_keeps_the_words_of_a_users_fault(store):
    assert "n1 muted" in command("show", "released-mute", store=store).out


@pytest.mark.costly
@pytest.mark.parametrize("store", [RELEASED / "37106d1/store"], indirect=True, ids=release)
def test_a_group_keeps_its_decision(store):
    designs = command("show", "released-sessions", "--json", store=store).document["decision"]["designs"]
    assert {design["design"]: design["meets"] for design in designs} == {"eager": True, "patient": False}
