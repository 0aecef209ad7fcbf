"""Data flows one way: a command reads each run once, and its views read nothing."""

import shutil
import sys
import traceback
from collections import Counter
from pathlib import Path

import pytest
from msgspec.structs import replace
from support.command import splitbrain
from support.stores.listing import runs

from splitbrain.experiments import views
from splitbrain.experiments.compare import builder
from splitbrain.experiments.measure.users import outages
from splitbrain.experiments.results.harms.evidence import file, stored
from splitbrain.experiments.results.store import folder
from splitbrain.experiments.views.terminal import junit, output

BASE = """\
name: flow
cluster: {nodes: 1}
system: {dynamo: {n: 1, r: 1, w: 1}}
workload: {register: {rate: 20/s, timeout: 100ms}}
duration: 2s
"""
CRASH = "[{at: 1s, for: 500ms, crash: {nodes: n1}}]"
TWO_DESIGNS = "matrix: {cluster.fsync: [1ms, 5ms]}\n"
FILES = {
    "two designs": f"{BASE}{TWO_DESIGNS}chaos: {CRASH}\n",
    "three designs": f"{BASE}matrix: {{cluster.fsync: [1ms, 5ms, 9ms]}}\nchaos: {CRASH}\n",
    "scenarios": f"{BASE}{TWO_DESIGNS}scenarios: {{calm: [], down: {CRASH}}}\n",
}
VIEWS = str(Path(views.__file__).parent)


DECORATORS = (output.__file__, junit.__file__)  # they stand around a whole command
WATCHED = {
    function.__code__: function.__name__
    for function in (file.unpacked, outages.outages_in, stored.stored_evidence, folder.read_run, builder.compare_sides)
}
TOOL = 4  # an id for `sys.monitoring` that no debugger, profiler or optimizer has


def calls_in(*arguments, store):
    """How often a command calls each watched function, and the views that led to any of these calls."""
    counts, calling_views = Counter(), set()

    def count(code, _offset):
        counts[WATCHED[code]] += 1
        for frame, _ in traceback.walk_stack(sys._getframe()):
            path = frame.f_code.co_filename
            if path.startswith(VIEWS) and path not in DECORATORS:
                calling_views.add(path)

    monitoring = sys.monitoring
    monitoring.use_tool_id(TOOL, "calls")
    try:
        monitoring.register_callback(TOOL, monitoring.events.PY_START, count)
        for code in WATCHED:
            monitoring.set_local_events(TOOL, code, monitoring.events.PY_START)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(stored, "_held", stored._HeldEvidence())  # as in a new process
            said = splitbrain(*arguments, store=store)
    finally:
        monitoring.free_tool_id(TOOL)
    assert said.code == 0, said.err
    return counts, calling_views


@pytest.fixture(scope="module", params=FILES)
def ran(request, tmp_path_factory):
    """The store of a file's runs, and the result of `calls_in` for the command that ran them."""
    path = tmp_path_factory.mktemp("flow") / "flow.yaml"
    path.write_text(FILES[request.param])
    store = path.with_name("runs")
    return store, calls_in("run", path, "--jobs", 1, store=store)


def test_run_decodes_each_evidence_and_finds_its_outages_once(ran):
    store, (counts, calling_views) = ran
    run_count = len(runs(store))
    assert (counts["unpacked"], counts["outages_in"], calling_views) == (run_count, run_count, set())


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("command", ["show", "compare", "report"])
def test_a_later_command_decodes_each_evidence_once_and_has_its_outages(ran, command):
    store, _ = ran
    shutil.rmtree(store / ".groups" / "cache", ignore_errors=True)
    counts, calling_views = calls_in(command, "flow", store=store)
    assert (counts["unpacked"], counts["outages_in"], calling_views) == (len(runs(store)), 0, set())


def test_the_stored_outages_are_those_of_the_stored_requests(ran):
    store, _ = ran
    all_evidence = [stored.stored_evidence(run.path) for run in runs(store)]
    assert any(evidence.outages() for evidence in all_evidence)
    for evidence in all_evidence:
        as_in_older_files = evidence._replace(facts=replace(evidence.facts, group_outages=None))
        assert evidence.outages() == as_in_older_files.outages()


def test_only_the_evidence_that_was_used_last_stays_in_memory(ran, monkeypatch):
    store, _ = ran
    first, second, *_ = (run.path for run in runs(store))
    monkeypatch.setattr(stored, "_held", stored._HeldEvidence())
    monkeypatch.setattr(stored, "MOST_HELD_BYTES", 2 * stored.FACTS_BYTES)  # enough for one run, but not for two
    held = stored.stored_evidence(first)
    assert stored.stored_evidence(first) is held
    stored.stored_evidence(second)
    assert stored.stored_evidence(first) is not held
