"""Checks and metrics of the user's own, through the commands."""

import pytest
import yaml
from support.command import refused, splitbrain

SHOP = """
from collections import Counter
from splitbrain.checks import Violation
from splitbrain.nodes import Failed, Service

class Shop(Service):
    async def on_pay(self, key, number):
        try:
            await self.call("bank", "charge", f"order{number}", timeout_ns=100_000_000)
        except Failed:
            self.node.count("second_tries")
            await self.call("bank", "charge", f"order{number}")

class Bank(Service):
    def start(self):
        self.charges = Counter()

    def on_charge(self, order):
        self.charges[order] += 1
        self.node.count("charged")
        self.node.gauge("orders", len(self.charges))
"""
CHECKS = """
from splitbrain.checks import Violation

def charged_once(run):
    for order, times in run.server("bank1").charges.items():
        assert times == 1, Violation(text=f"{order} was charged {times} times", keys=[order])

def asked_once(run):
    calls, first = run.calls("bank"), {}
    for index, call in enumerate(calls):
        if first.setdefault(call.key, index) != index:
            yield Violation.of(calls, first[call.key], index, text=f"{call.key} was sent twice")

def double_charges(run):
    return sum(times > 1 for times in run.server("bank1").charges.values())

def all_charges(run):
    return sum(run.server("bank1").charges.values())

def never_paid(run):
    assert all(operation.outcome != "ok" for operation in run.history)

def wrong(run):
    return {}["key"]

def two(run, more): ...
async def waits(run): ...
def bank(run): ...
def availability(run): ...
"""
DELAY = {"at": "500ms", "pause": {"nodes": "bank"}, "for": "300ms"}
FILE = {
    "name": "shop",
    "cluster": {},
    "services": {"shop": {"use": "shop.py:Shop"}, "bank": {"use": "shop.py:Bank"}},
    "workload": {"calls": {"clients": 2, "rate": "20/s", "mix": {"pay": "100%"}}},
    "duration": "1s",
    "chaos": [DELAY],
    "check": ["checks.py:charged_once"],
    "metrics": ["checks.py:double_charges", "checks.py:all_charges"],
}


def written(folder, **keys):
    (folder / "shop.py").write_text(SHOP)
    (folder / "checks.py").write_text(CHECKS)
    (folder / "shop.yaml").write_text(yaml.safe_dump(FILE | keys, sort_keys=False))
    return folder / "shop.yaml"


def ran(folder, *options, **keys):
    return splitbrain("run", written(folder, **keys), "--json", *options, store=folder / "runs").document["runs"][0]


@pytest.fixture(scope="module")
def group(tmp_path_factory):
    folder = tmp_path_factory.mktemp("shop")
    variants = {"calm": {"chaos": []}, "paused": {}}
    expect = ["paused: charged_once is invalid in some run", "double_charges <= second_tries"]
    file = written(folder, variants=variants, expect=expect)
    return folder, splitbrain("run", file, store=folder / "runs")


@pytest.mark.slow
def test_a_check_may_fail_in_some_run(group):
    folder, said = group
    assert said.code == 0
    assert "check charged_once fails, as expected" in " ".join(said.out.split())
    assert "NOT OK" not in said.out
    assert "double charges" in said.out
    everything = splitbrain("show", "@last-group", store=folder / "runs").out
    assert "charged_once failed in 1 of 1 run, as expected" in everything


@pytest.mark.costly
def test_some_run_is_not_met_if_none_fails(tmp_path):
    file = written(tmp_path, chaos=[], expect=["charged_once is invalid in some run"])
    assert splitbrain("run", file, store=tmp_path / "runs").code == 1


@pytest.mark.costly
def test_a_stored_run_is_read_without_its_code_and_checked_again_with_it(group, monkeypatch, tmp_path):
    folder, _ = group
    store = folder / "runs"
    (folder / "checks.py").unlink()
    rows = splitbrain("sql", "SELECT run, double_charges FROM runs ORDER BY variant", "--json", store=store).document
    (calm, none), (paused, some) = (row.values() for row in rows["rows"])
    assert none == 0 < some
    with monkeypatch.context() as patch:
        patch.setattr("splitbrain.cluster.user_class.load_source", lambda _: pytest.fail("a file was loaded"))
        stored = splitbrain("check", paused, "--json", store=store).document
        assert "double_charges" in splitbrain("show", paused, store=store).out
        assert "double charges" in splitbrain("compare", calm, paused, store=store).out
        splitbrain("report", paused, "-o", tmp_path / "run.html", store=store)
        splitbrain("prometheus", paused, "--out", tmp_path / "run.om", store=store)
    again = splitbrain("check", paused, "--trust", "--json", store=store).document
    assert stored["stored_verdicts"] == ["charged_once"]
    assert stored["verdicts"] == again["verdicts"]
    assert stored["ok"], "an expectation names the stored metric"
    assert "double_charges" in (tmp_path / "run.html").read_text()
    for family in ("own_counter_total", "own_gauge", "own_metric", "check_passed"):
        assert f"splitbrain_{family}{{" in (tmp_path / "run.om").read_text()


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("record", ["history", "events", "messages"])
def test_checks_and_levels_change_neither_the_digest_nor_the_counts(tmp_path, record):
    plain = ran(tmp_path, check=[], metrics=[])
    checked = ran(tmp_path, record=record)
    assert checked["digest"] == plain["digest"]
    assert checked["metrics"]["charged"] == plain["metrics"]["charged"] == checked["metrics"]["all_charges"]
    assert checked["verdicts"]["charged_once"]["violations"][0]["keys"]


@pytest.mark.costly
def test_the_final_state_and_the_counters_are_there_on_each_fabric(tmp_path, fabric):
    run = ran(tmp_path, "--fabric", fabric, chaos=[])
    assert run["verdicts"]["charged_once"]["valid"] != "unknown"
    assert run["metrics"]["charged"] == run["metrics"]["all_charges"] > 0


@pytest.mark.costly
def test_a_counter_outlasts_a_restart_and_leaves_out_the_warm_up(tmp_path):
    crash = [{"at": "500ms", "crash": {"nodes": "bank"}, "for": "10ms"}]
    whole = ran(tmp_path, chaos=crash)["metrics"]
    late = ran(tmp_path, chaos=crash, warm_up="300ms")["metrics"]
    assert whole["charged"] > late["charged"] > late["all_charges"] > 0


def test_calls_that_were_not_recorded_make_a_check_unknown(tmp_path):
    verdict = ran(tmp_path, check=["checks.py:asked_once"], record="history")["verdicts"]["asked_once"]
    assert verdict["valid"] == "unknown"
    assert "record: events" in verdict["reason"]


@pytest.mark.costly
@pytest.mark.parametrize(
    "keys",
    [
        {"check": ["checks.py:wrong"], "expect": ["wrong is invalid in some run"]},
        {"check": [], "metrics": ["checks.py:wrong"], "hunt": {"sometimes": ["wrong > 0"]}},
    ],
)
def test_an_error_of_a_function_fails_a_run_and_stops_a_hunt(tmp_path, keys):
    said = splitbrain("run", written(tmp_path, **keys), store=tmp_path / "runs")
    assert said.code == 1
    assert "NOT OK" in said.out
    assert "KeyError: 'key' (checks.py:" in " ".join(said.out.split())
    hunted = splitbrain("hunt", tmp_path / "shop.yaml", "--jobs", 1, store=tmp_path / "runs")
    assert hunted.code == 2
    assert "has an error" in hunted.err


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("keys", "says"),
    [
        ({"check": ["checks.py:charged_onse"]}, "did you mean charged_once"),
        ({"check": ["check.py:charged_once"]}, "there is no file"),
        ({"check": ["checks.py"]}, "write path/to/file.py:function"),
        ({"check": ["checks.py:two"]}, "must take one argument"),
        ({"check": ["checks.py:waits"]}, "is async"),
        ({"check": ["checks.py:bank"]}, "already a built-in check"),
        ({"check": [{"any_order": True}]}, "a check of your own is written"),
        ({"metrics": ["checks.py:availability"]}, "collides with the built-in metric availability"),
        ({"metrics": ["checks.py:asked_once"]}, "a metric returns one number"),
        ({"expect": ["double_charge == 0"]}, "did you mean double_charges"),
        ({"expect": ["second_trys == 0"]}, "did you mean second_tries"),
        ({"expect": ["charged_onse is valid"]}, "did you mean charged_once"),
        ({"expect": ["charged_once of bank is valid"]}, "sees all services"),
        ({"hunt": {"sometimes": ["order > 0"]}}, "did you mean orders"),
    ],
)
def test_validate_finds_wrong_names_and_signatures(tmp_path, keys, says):
    said = splitbrain("validate", written(tmp_path, **keys))
    assert said.code == 2
    assert says in " ".join((said.out + said.err).split())


def found_by_hunt(folder, *options, **keys):
    file = written(folder, **keys)
    said = splitbrain("hunt", file, "--until-found", "--jobs", 1, "--shrink", 10, *options, store=folder / "runs")
    assert said.code == 1
    (found,) = (folder / "runs" / "found").glob("*.yaml")
    assert splitbrain("replay", found).code == 1
    return found.read_text()


@pytest.mark.slow
@pytest.mark.parametrize("check", ["charged_once", pytest.param("asked_once", marks=pytest.mark.slow)])
def test_a_hunt_shrinks_a_failure_and_tells_the_calls_of_its_key(tmp_path, check):
    text = found_by_hunt(tmp_path, "--orders", 0, check=[f"checks.py:{check}"])
    assert f"# violation: {check}" in text
    assert "charge" in text.partition("What happens:")[2].partition("Faults needed")[0]


@pytest.mark.slow
def test_orders_are_judged_only_by_a_check_that_declares_it(tmp_path):
    said = splitbrain("hunt", written(tmp_path, chaos=[]), "--runs", 1, "--orders", 20, store=tmp_path / "runs")
    assert said.code == 0
    assert "any_order" in said.out
    check = [{"use": "checks.py:charged_once", "any_order": True}]
    assert "\norder:" in found_by_hunt(tmp_path, "--orders", 20, chaos=[], check=check)


@pytest.mark.costly
def test_explore_takes_only_a_check_that_declares_it(tmp_path):
    def explored(*check):
        return splitbrain("explore", written(tmp_path, check=list(check)), store=tmp_path / "runs")

    assert "any_order" in refused(explored("checks.py:asked_once"))
    assert "final state" in refused(explored({"use": "checks.py:charged_once", "any_order": True}))
    assert "never_paid failed" in explored({"use": "checks.py:never_paid", "any_order": True}).out
