"""The table of designs agrees with plain arithmetic on the runs, however they were made and selected."""

import json
import random
import re
from statistics import median

import pytest
from support.command import splitbrain, write
from support.search import sized

pytestmark = pytest.mark.costly

FSYNCS, TIMEOUTS, NODES = ("500us", "2ms", "10ms"), ("90ms..180ms", "400ms..800ms", "1s..2s"), (1, 3)
PATHS = ("cluster.nodes", "cluster.fsync", "system.raft.election_timeout")


def experiment(nodes=3, fsync="2ms", timeout="400ms..800ms", **more):
    return json.dumps(
        {
            "name": "week",
            "cluster": {"nodes": nodes, "fsync": fsync},
            "system": {"raft": {"election_timeout": timeout, "first_leader": "n1"}},
            "workload": {"register": {"rate": "30/s", "timeout": "300ms"}},
            "duration": "5s",
            "warm_up": "1s",
            "chaos": [{"at": "2s", "for": "1s", "kill": {"nodes": "n1"}}],
        }
        | more
    )


def pause(length):
    return [{"at": "2s", "for": length, "pause": {"nodes": "all"}, "max_affected": "all"}]


@pytest.fixture
def command(tmp_path):
    return lambda *args: splitbrain(*args, store=tmp_path / "runs")


def a_week(seed, tmp_path, command):
    """Run designs by edits, --set and sweeps. Returns: design -> seed -> its run as JSON."""
    draw, made = random.Random(seed), {}
    while len(made) < 5:
        design = draw.choice(NODES), draw.choice(FSYNCS), draw.choice(TIMEOUTS)
        first, seeds, way = draw.choice([1, 2]), draw.choice([1, 2]), draw.choice(["edit", "set", "sweep"])
        file = write(tmp_path, experiment(*design) if way == "edit" else experiment())
        sets = [word for path, value in zip(PATHS, design, strict=True) for word in ("--set", f"{path}={value}")]
        if way == "sweep":
            over = f"cluster.fsync={','.join(FSYNCS)}"
            command("sweep", file, *sets[:2], *sets[4:], "--over", over, "--seed", first, "--seeds", seeds, "--jobs", 1)
        else:
            command("run", file, *(sets if way == "set" else ()), "--seed", first, "--repeat", seeds, "--jobs", 1)
        for run in command("show", "@last-group", "--json").document.get("runs") or [
            command("show", "@last", "--json").document
        ]:
            fsync = run["params"]["cluster.fsync"] if way == "sweep" else design[1]
            made.setdefault((design[0], fsync, design[2]), {})[run["seed"]] = run
    return made


def design_of(row, made):
    known = dict(zip(PATHS, map(str, next(iter(made))), strict=True)) | row["settings"]
    return int(known[PATHS[0]]), known[PATHS[1]], known[PATHS[2]]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sized(3, search=20)))
def test_a_week_of_runs_has_a_row_for_each_design_with_the_medians_of_its_seeds(seed, tmp_path, command):
    made = a_week(seed, tmp_path, command)
    document = command("compare", "--since", "1d", "--json").document
    table = document["table"]
    assert sum(len(side["runs"]) for side in document["sides"]) == sum(map(len, made.values()))
    designs = [design_of(row, made) for row in table["rows"]]
    assert designs == sorted(made, key=lambda design: (design[0], FSYNCS.index(design[1]), TIMEOUTS.index(design[2])))
    assert table["settings"] == [path for at, path in enumerate(PATHS) if len({design[at] for design in made}) > 1]
    assert len({row["title"] for row in table["rows"]}) == len(made)
    assert [row["outcome"] for row in table["rows"]].count("baseline") == 1
    for row, design in zip(table["rows"], designs, strict=True):
        runs = made[design].values()
        assert row["seeds"] == sorted(made[design])
        assert {"availability", "latency_p50_ms", "latency_p99_ms"} <= row["values"].keys()
        for name in row["values"].keys() - {"seeds"}:
            assert row["values"][name] == pytest.approx(median(run["metrics"][name] for run in runs))
    most = max(row["values"]["availability"] for row in table["rows"])
    for row in table["rows"]:
        assert row["values"]["availability"] < most or "availability" in row["best"]
    for row, design in zip(table["rows"], designs, strict=True):
        for other in made.values() if {"latency_p50_ms", "latency_p99_ms"} & {*row["best"]} else ():
            shared = other.keys() & made[design].keys()
            here, there = ([side[seed]["metrics"] for seed in shared or side] for side in (made[design], other))
            assert median(run["availability"] for run in here) > median(run["availability"] for run in there) - 0.01

    screen, markdown = (command("compare", "--since", "1d", *more).out for more in ((), ("--markdown",)))
    assert max(map(len, screen.splitlines())) <= 80
    for row in table["rows"]:
        names = [name for name, value in row["values"].items() if value]
        for view in (screen.partition("whole runs")[2], markdown.partition("whole runs")[2].replace("\\", "")):
            assert all(row["texts"][name].partition(" (")[0] in view for name in names), view
    assert not re.search(r"[(*]", screen.partition("whole runs")[2]), screen


@pytest.mark.slow
def test_run_sweep_show_and_compare_have_one_table_whose_outages_are_those_of_the_cells(tmp_path, command):
    file = write(tmp_path, experiment(matrix={PATHS[2]: list(reversed(TIMEOUTS))}, repeat=2))
    screens = [command(*args).out for args in (("run", file, "--jobs", 1), ("compare",), ("sweep", file, "--jobs", 1))]
    table = screens[0][screens[0].rindex("\nwhole runs\n") :]
    blocks = screens[1][screens[1].index("without a fault") :].removesuffix(table)
    assert all(blocks in screen for screen in screens)
    assert all(screen.endswith(table) for screen in screens)
    assert table in command("show").out
    assert re.findall(r"^\S+\.\.\S+", table, re.MULTILINE)[:3] == list(TIMEOUTS)
    assert not re.search("downtime|better than|worse than", screens[0])
    rows = command("compare", "--json").document["table"]["rows"]
    lengths_ms = {timeout: [] for timeout in TIMEOUTS}
    for run in command("show", "@last-group", "--json").document["runs"]:
        cells = " ".join(command("show", run["run"]).out.split())
        stated_s = re.findall(r"outage for (?:all |[\d.]+ s more, )?([\d.]+) s", cells) or [0]
        length_ms = run["metrics"]["no_answers_ms"]
        reach_ms = 150 * ("outage for all" in cells)  # into the next period
        assert -50 <= length_ms - 1e3 * float(stated_s[-1]) <= 50 + reach_ms or (length_ms < 300 and stated_s == [0])
        lengths_ms[run["params"][PATHS[2]]].append(length_ms)
    for row in rows:
        assert row["values"]["no_answers_ms"] == pytest.approx(median(lengths_ms[row["settings"][PATHS[2]]]))


def test_the_p99_of_each_design_shows_the_slow_requests_of_a_step(tmp_path, command):
    chaos = [{"at": "2s", "for": "1s", "slow_fsync": {"nodes": "all", "time": "40ms"}}]
    file = experiment(chaos=chaos, matrix={"cluster.fsync": ["1ms", "2ms", "3ms"]})
    runs = command("run", write(tmp_path, file), "--jobs", 1, "--json").document["runs"]
    table = command("compare", "--json").document["table"]
    for run, row in zip(runs, table["rows"], strict=True):
        assert 40 < row["values"]["latency_p99_ms"] == run["metrics"]["latency_p99_ms"]
    assert [row["title"] for row in table["blocks"][1]["rows"]] == [row["title"] for row in table["rows"]]


def test_group_by_shows_no_setting_that_differs_only_within_a_side(tmp_path, command):
    for nodes, fsyncs in ((3, "1ms,2ms,4ms"), (1, "1ms,4ms")):
        file = write(tmp_path, experiment(nodes=nodes))
        command("sweep", file, "--over", f"cluster.fsync={fsyncs}", "--seeds", 1, "--jobs", 1)
    table = command("compare", "--since", "1d", "--group-by", "cluster.fsync", "--json").document["table"]
    assert (table["settings"], len(table["rows"])) == (["cluster.fsync"], 5)


def runs_of(row, document):
    def has_settings(run):
        return all(str(run["params"][path]) == value for path, value in row["settings"].items())

    return list(filter(has_settings, document["runs"]))


@pytest.mark.slow
def test_thirty_sides_fit_the_width_and_keep_every_loss_and_failed_check(tmp_path, command):
    matrix = {
        "system.dynamo.w": [1, 2, 3],
        "system.dynamo.conflicts": ["lww", "dvv"],
        "cluster.fsync": ["1ms", "2ms", "3ms", "4ms", "5ms"],
    }
    wipe = [{"at": "1s", "wipe": {"nodes": "all"}, "max_affected": "all"}]
    keys = {"system": "dynamo", "workload": {"set": {"rate": "20/s"}}, "check": ["set"]}
    file = write(tmp_path, experiment(matrix=matrix, chaos=wipe, duration="2s", warm_up="0s", **keys))
    document = command("run", file, "--jobs", 1, "--json").document
    rows, screen = document["verdict"]["table"]["rows"], command("compare").out
    assert len(rows) == 30
    for row in rows:
        (run,) = runs_of(row, document)
        lost = sum(harm["count"] for harm in run["harms"] if harm["kind"] == "lost")
        assert (row["values"]["writes_lost"], row["texts"]["fails set"]) == (lost, "fails")
    assert "writes" in screen
    assert "at the end" not in screen
    assert "at the end" in command("compare", "--full").out
    assert max(map(len, screen.splitlines())) <= 80


def test_under_scenarios_a_harm_is_that_of_the_worst_failure(tmp_path, command):
    scenarios = {"calm": [], "short": pause("500ms"), "long": pause("1500ms")}
    file = write(tmp_path, experiment(nodes=1, chaos=[], scenarios=scenarios, matrix={"cluster.fsync": list(FSYNCS)}))
    document = command("run", file, "--jobs", 1, "--json").document
    for row in document["verdict"]["table"]["rows"]:
        assert row["values"]["availability"] == min(run["metrics"]["availability"] for run in runs_of(row, document))
        assert all(row["texts"][name].endswith("(long)") for name in ("availability", "no_answers_ms"))


def test_a_side_wins_nothing_by_a_failure_that_it_was_not_run_under(tmp_path, command):
    both = {"calm": [], "short": pause("500ms"), "long": pause("1500ms")}
    for fsync, scenarios in (("10ms", both), ("2ms", both), ("500us", {"calm": [], "short": pause("500ms")})):
        command("run", write(tmp_path, experiment(nodes=1, fsync=fsync, chaos=[], scenarios=scenarios)), "--jobs", 1)
    table = command("compare", "--since", "1h", "--json").document["table"]
    spared, tested, _ = table["rows"]
    assert spared["values"]["availability"] > tested["values"]["availability"]
    assert (spared["best"], spared["outcome"], tested["outcome"]) == (["latency_p50_ms"], "undecided", "better")
    assert "availability" not in tested["best"]
    assert "fsync=500us: not run under long" in table["notes"]


@pytest.mark.slow
def test_an_expectation_that_fails_under_a_further_scenario_says_so_and_the_gate_has_its_reason(tmp_path, command):
    file = experiment(
        nodes=1,
        chaos=[],
        expect=["availability > 99%"],
        scenarios={"short": pause("250ms"), "long": pause("1500ms"), "calm": []},
        matrix={"workload.register.timeout": ["500ms", "400ms", "20ms"]},
    )
    command("run", write(tmp_path, file), "--jobs", 1)
    gated = command("compare", "--fail-on", "worse", "--metric", "latency_p50_ms", "--json")
    table = gated.document["table"]
    texts = [row["texts"]["fails availability > 99%"] for row in table["rows"]]
    assert (gated.code, texts) == (1, ["fails (short; also long)", "fails (long)", "fails (long)"])
    screen = " ".join(command("compare", "--fail-on", "worse", "--metric", "latency_p50_ms").out.split())
    assert re.search(r"gate failed: timeout=20ms .*availability.*99%.*short", screen), screen


def test_the_outcome_is_shown_only_against_a_baseline_that_the_user_chose(tmp_path, command):
    command("run", write(tmp_path, experiment(chaos=[], matrix={"cluster.fsync": list(FSYNCS)})), "--jobs", 1)
    command("tag", "@last-group", "main")
    assert "outcome" not in command("compare").out + command("compare", "--since", "1h").out
    for chosen in (("--fail-on", "worse"), ("--baseline", "fsync=2ms"), ("main",)):
        assert re.search(r"outcome(?s:.*) baseline", command("compare", *chosen).out)


def test_without_faults_the_only_table_has_the_usual_latency_by_users(tmp_path, command):
    file = experiment(system="dynamo", chaos=[], matrix={"cluster.fsync": list(FSYNCS)})
    screen = command("run", write(tmp_path, file), "--jobs", 1).out
    assert re.search(r"latency without faults.*\n.*reads +writes", screen), screen
    assert not re.search("without a fault|whole runs", screen)
    rows = command("compare", "--sort", "-latency without faults: writes", "--json").document["table"]["rows"]
    query = "SELECT value FROM metrics WHERE metric = 'latency_p50_ms[op=write]' ORDER BY value DESC"
    in_sql = [row["value"] for row in command("sql", "--json", query).document["rows"]]
    assert [row["values"]["latency_p50_ms[op=write]"] for row in rows] == in_sql


def test_a_closed_loop_has_the_share_of_its_time_that_was_served(tmp_path, command):
    """It waits out a pause of 2 s, which is half of the measured time, and no request fails."""
    workload = {"register": {"clients": 2, "timeout": "10s"}}
    file = experiment(nodes=1, workload=workload, chaos=pause("2s"), matrix={"cluster.fsync": list(FSYNCS)})
    for row in command("run", write(tmp_path, file), "--jobs", 1, "--json").document["verdict"]["table"]["rows"]:
        assert row["values"]["availability"] == pytest.approx(0.5, abs=0.01)
    table = command("compare").out.partition("whole runs")[2]
    assert "availability" in table
    assert "100%" not in table


def test_variants_keep_the_columns_of_their_settings_while_those_fit(tmp_path, command):
    variants = {"base": {}, "disk": {"cluster.fsync": "10ms"}, "late": {PATHS[2]: "1s..2s"}}
    screen = command("run", write(tmp_path, experiment(variants=variants)), "--jobs", 1).out
    assert re.search(r"^disk .* 10ms +400ms..800ms$", screen, re.MULTILINE), screen


def test_in_a_closed_loop_the_side_with_fewer_clients_can_have_the_best_latency(tmp_path, command):
    file = experiment(
        fsync="5ms", chaos=[], workload={"register": {"clients": 1}}, matrix={"workload.register.clients": [1, 4, 8]}
    )
    rows = command("run", write(tmp_path, file), "--jobs", 1, "--json").document["verdict"]["table"]["rows"]
    fastest = min(rows, key=lambda row: row["values"]["latency_p50_ms"])
    assert fastest["values"]["throughput_ops_s"] < rows[-1]["values"]["throughput_ops_s"] / 2
    assert "latency_p50_ms" in fastest["best"]


@pytest.mark.slow
def test_the_sum_of_the_servers_of_services_is_no_setting(tmp_path, command):
    services = {"db": {"nodes": 1, "raft": {}}}
    file = write(tmp_path, json.dumps({"name": "x", "services": services, "workload": "register", "duration": "1s"}))
    for nodes in (1, 2, 3):
        command("run", file, "--set", f"services.db.nodes={nodes}")
    assert command("compare", "--since", "1h", "--json").document["table"]["settings"] == ["services.db.nodes"]


def test_metric_chooses_the_columns_and_what_the_gate_judges(tmp_path, command):
    command("run", write(tmp_path, experiment(chaos=[], matrix={"cluster.fsync": list(FSYNCS)}, repeat=3)), "--jobs", 1)
    for metric, code in (("availability", 0), ("latency_p50_ms", 1)):
        said = command("compare", "--metric", metric, "--fail-on", "worse", "--json")
        assert ([column["name"] for column in said.document["table"]["columns"]], said.code) == ([metric], code)


def test_a_side_has_one_name_however_it_is_selected(tmp_path, command):
    file = write(tmp_path, experiment(chaos=[]))
    for fsync in ("2ms", "10ms"):
        command("run", file, "--set", f"cluster.fsync={fsync}")
    for names in (("week~1", "week"), ("@last~1", "@last"), ("week",), ("--experiment", "week")):
        assert "fsync=10ms is worse than fsync=2ms" in command("compare", *names).out
    document = command("compare", "week~1", "week", "--json").document
    assert [side["title"] for side in document["sides"]] == ["fsync=2ms", "fsync=10ms"]
    assert [side["name"] for side in document["sides"]] == ["week~1", "week"]
    assert (document["outcomes"][0]["side"], document["outcomes"][0]["baseline"]) == ("fsync=10ms", "fsync=2ms")
    assert [row["title"] for row in document["table"]["rows"]] == ["fsync=2ms", "fsync=10ms"]
    assert "fsync=2ms is better than fsync=10ms" in command("compare", "--since", "1h", "--baseline", "fsync=10ms").out
    assert "week and week" not in command("compare", "week", "week", "week~1").out


def test_a_tag_names_its_side_however_that_is_selected(tmp_path, command):
    file = write(tmp_path, experiment(chaos=[]))
    for fsync in FSYNCS:
        command("run", file, "--set", f"cluster.fsync={fsync}")
    command("tag", "week~2", "main")
    for names in (("main", "week~1", "week"), ("week~2", "week~1", "week"), ("--since", "1h")):
        rows = command("compare", *names, "--json").document["table"]["rows"]
        assert [row["title"] for row in rows] == ["main", "fsync=2ms", "fsync=10ms"]


def test_sweeps_over_different_settings_share_a_page_and_group_by_pairs_their_other_settings(tmp_path, command):
    file = write(tmp_path, experiment(chaos=[], expect=["availability > 0.5"]))
    command("sweep", file, "--over", "cluster.fsync=2ms,10ms", "--jobs", 1)
    command("sweep", file, "--over", "system.raft.pre_vote=false", "--jobs", 1)
    assert command("report", "--since", "1h", "-o", tmp_path / "page.html").code == 0
    document = command("compare", "--since", "1h", "--group-by", "system.raft.pre_vote", "--json").document
    (p50,) = (row for row in document["metrics"] if row["name"] == "latency_p50_ms")
    assert (p50["runs_a"], p50["runs_b"], p50["ratio"]) == (1, 1, pytest.approx(1, abs=0.1))


def test_a_filter_that_drops_seeds_of_a_design_says_so(tmp_path, command):
    command("run", write(tmp_path, experiment(matrix={"cluster.fsync": list(FSYNCS)}, repeat=2)), "--jobs", 1)
    assert "left out of fsync=500us: seed 2, by the filters" in command("compare", "--where", "seed = 1").out
    assert "left out" not in command("compare", "--where", "cluster.fsync<5ms").out


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("repeats", "shares_seeds"), [((1, 1, 1), False), ((3, 2, 1), True)])
def test_outcomes_rest_on_shared_seeds_only_if_there_are_some(repeats, shares_seeds, tmp_path, command):
    for seed, (fsync, repeat) in enumerate(zip(FSYNCS, repeats, strict=False), start=1):
        command("run", write(tmp_path, experiment(fsync=fsync, seed=seed, repeat=repeat)), "--jobs", 1)
    notes = command("compare", "--since", "1h", "--json").document["table"]["notes"]
    (note,) = (note for note in notes if "different seeds" in note)
    assert note.endswith("outcomes use only the shared seeds") == shares_seeds


def test_a_short_side_hides_no_fault_of_the_others(tmp_path, command):
    file = write(tmp_path, experiment(timeout="90ms..180ms"))
    for setting in ("seed=1", "system.raft.election_timeout=1s..2s", "duration=2s"):
        command("run", file, "--set", setting)
    rows = command("compare", "--since", "1h", "--json").document["table"]["rows"]
    assert {row["title"]: row["outcome"] for row in rows}["duration=5s election_timeout=1s..2s"] == "worse"


@pytest.mark.slow
def test_in_a_closed_loop_less_downtime_is_no_gain_for_the_side_whose_throughput_fell(tmp_path, command):
    patient, quick = {}, {"system.raft.election_timeout": "150ms..300ms", "system.raft.heartbeat": "40ms"}
    for variants, found, not_found in (
        ({"patient": patient, "quick": quick}, "gains", "losses"),
        ({"quick": quick, "patient": patient}, "losses", "gains"),
    ):
        text = experiment(
            cluster={"nodes": 3, "latency": {"p50": "15ms", "p99": "18ms"}},
            system={"raft": {"like": "etcd", "first_leader": "n1"}},
            workload={
                "register": {"clients": 3, "timeout": "4s", "mix": {"write": "100%"}, "routing": {"choose": "leader"}}
            },
            chaos=[{"at": "4s", "for": "8s", "slow_fsync": {"nodes": "n1", "time": "450ms"}}],
            duration="14s",
            variants=variants,
        )
        (verdict,) = command("run", write(tmp_path, text), "--jobs", 1, "--json").document["verdict"]["outcomes"]
        assert "throughput_ops_s" in [change["name"] for change in verdict[found]]
        assert verdict[not_found] == []
