"""State in classes and modules is named, and a run that needs it to be shared fails."""

import json
import logging
from importlib import import_module
from pathlib import Path

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.cluster.fabric import FabricResult
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.shared_state import private_document, repeated, with_repetition
from splitbrain.experiments.run.trial import CRASHED, plan_of, try_document, try_plan
from splitbrain.experiments.tools.search.explore.exploring import explore
from splitbrain.experiments.tools.search.explore.search import Limits
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import hunt, target_in
from splitbrain.experiments.tools.search.hunt.orders import OrderSearch, SeedWatch
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of
from splitbrain.experiments.tools.testing.failures import failure_of

SYSTEM = """\
import collections, dataclasses, enum, functools, itertools, logging, queue, random, re, threading
from splitbrain.nodes import Actor, KeyValue, Redirect, Reply, Request
{module}
class Base(Actor):
    inherited = KeyValue()

class Own(Base):
    {attribute}

    def start(self):
        self.machine = KeyValue()

    def on_request(self, client, request, default=KeyValue()):
        command = request.command
        {step}
        self.node.send(client, Reply(command.process, command.serial, *{machine}.apply(command)))

    handlers = {{Request: on_request}}
"""
REDIRECT = "if self.node.id: return self.node.send(client, Redirect(command.process, command.serial, 0))"
CRASH = {"cluster": {"nodes": 1}, "chaos": [{"at": "200ms", "crash": {"nodes": "n1"}, "for": "10ms"}]}


def document(folder: Path, machine="self.machine", module="", attribute="pass", step="pass") -> dict:
    (folder / "own.py").write_text(SYSTEM.format(module=module, attribute=attribute, step=step, machine=machine))
    return {
        "name": "own",
        "cluster": {"nodes": 3},
        "system": {"use": f"{folder / 'own.py'}:Own"},
        "workload": {"register": {"clients": 6, "rate": "200/s", "keys": 4, "timeout": "50ms"}},
        "duration": "400ms",
        "check": ["linearizable"],
    }


def both_runs(file: dict):
    """The first run and its repetition, which is None if there is none."""
    plan = plan_of(file)
    first = try_plan(plan)
    repetition = repeated(plan, first.shared)
    return first, repetition and repetition.trial


SLOTS = "@dataclasses.dataclass(slots=True)\nclass Box:\n    machine: object = None\nBOX = Box()"
SINGLETON = "class One:\n it = None\n @classmethod\n def get(cls):\n  cls.it = cls.it or KeyValue()\n  return cls.it"
CLOSURE = "def make():\n held = KeyValue()\n return lambda: held\nget = make()"
WRONG = {  # the arguments of `document`, and the first name with its line
    "object": (("self.one", "", "one = KeyValue()"), "Own.one.values (own.py:8)"),
    "base class": (("self.inherited",), "Base.inherited.values (own.py:5)"),
    "dict": (("self.all.setdefault(0, KeyValue())", "", "all = {}"), "Own.all (own.py:8)"),
    "list": (("self.all[0]", "", "all = []", "self.all.append(KeyValue())"), "Own.all (own.py:8)"),
    "nested": (("D['a'][0][0]", "D = {'a': ([],)}", "pass", "D['a'][0].append(KeyValue())"), "own.D (own.py:3)"),
    "new attribute": (
        ("Own.new", "", "pass", "type(self).new = getattr(self, 'new', None) or KeyValue()"),
        "Own.new (own.py:15)",
    ),
    "global": (("M", "M = None", "pass", "global M; M = M or KeyValue()"), "own.M (own.py:3)"),
    "slots": (("BOX.machine", SLOTS, "pass", "BOX.machine = BOX.machine or KeyValue()"), "own.BOX.machine (own.py:6)"),
    "default": (("default",), "a default argument of Own.on_request.values (own.py:13)"),
    "closure": (("get()", CLOSURE), "held in make.<locals>.<lambda>.values (own.py:5)"),
    "singleton": (("One.get()", SINGLETON), "One.it (own.py:4)"),
    "cached": (("get()", "get = functools.cache(lambda: KeyValue())"), "the cache of own.get (own.py:3)"),
    "queue": (("Q.queue[0]", "Q = queue.Queue()", "pass", "Q.put(KeyValue())"), "own.Q.unfinished_tasks (own.py:3)"),
}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", WRONG)
def test_a_store_that_only_shares_its_values_fails_when_repeated(kind, tmp_path):
    arguments, name = WRONG[kind]
    first, again = both_runs(document(tmp_path, *arguments))
    assert not first.violated
    assert name in map(str, first.shared)
    assert name.removeprefix("the ").removeprefix("a ") in again.reasons["linearizable"]
    assert try_document(document(tmp_path, *arguments)).digest == first.digest  # nothing is left for the next run


@pytest.mark.parametrize("how", ["import {0}; get = lambda: {0}.ALL", "from {0} import ALL as A; get = lambda: A"])
def test_so_does_one_that_shares_them_through_another_module(how, tmp_path):
    name = f"neighbour_{len(how)}"
    (tmp_path / f"{name}.py").write_text("ALL = {}")
    first, again = both_runs(document(tmp_path, "get().setdefault(0, KeyValue())", how.format(name)))
    assert (first.violated, again.violated) == (set(), {"linearizable"})


def test_a_dict_by_node_is_lost_at_a_crash(tmp_path):
    file = document(tmp_path, "DISK[self.node.id]", "DISK = collections.defaultdict(KeyValue)")
    assert not both_runs(file | {"cluster": {"nodes": 1}})[1].violated
    first, again = both_runs(file | CRASH)
    assert (first.violated, again.violated) == (set(), {"linearizable"})


@pytest.mark.costly
def test_servers_that_call_each_other_directly_are_an_error_that_names_the_registry(tmp_path):
    file = document(tmp_path, "ALL[0].machine", "ALL = {}")
    path = tmp_path / "own.py"
    path.write_text(path.read_text().replace("def start(self):", "def start(self):\n        ALL[self.node.id] = self"))
    assert both_runs(file)[1].violated == {CRASHED}
    with pytest.raises(InvalidFile, match=r"KeyError: 0; each server has its own own.ALL \(own.py:3\)"):
        splitbrain.run(file, store=tmp_path)


def test_an_error_of_the_first_run_names_the_state(tmp_path):
    file = document(
        tmp_path, attribute="asked = set()", step="self.asked.add(self.node.id); assert len(self.asked) < 2"
    )
    with pytest.raises(InvalidFile, match=r"Own.asked \(own.py:8\) changes, and belongs to no server"):
        splitbrain.run(file, store=tmp_path)


def test_ids_from_one_counter_collide(tmp_path):
    file = document(tmp_path, module="IDS = itertools.count()", step="assert next(IDS) or not self.node.incarnation")
    first, again = both_runs(file | CRASH)
    assert CRASHED in again.violated - first.violated


def test_state_that_ends_as_it_began_is_named(tmp_path):
    step = f"{REDIRECT}\n        Own.busy = self.node.monotonic_ns() < 300_000_000"
    first, _ = both_runs(document(tmp_path, attribute="busy = False", step=step))
    assert [one.name for one in first.shared] == ["Own.busy"]


RIGHT = {
    "counter": ("", "total = 0", "Own.total += 1"),
    "statistics": ("STATS = collections.Counter()", "pass", "STATS[command.function] += 1"),
    "memo": ("MEMO = {}", "pass", "assert MEMO.setdefault(command.key, len(command.key)) == len(command.key)"),
    "cache": ("size = functools.lru_cache(lambda key: len(key))", "pass", "assert size(command.key)"),
    "ids": (
        "IDS = itertools.count(1)",
        "pass",
        "last, self.last = getattr(self, 'last', 0), next(IDS); assert last < self.last",
    ),
    "sentinel": ("NO = object(); MEMO = {0: NO}", "pass", "MEMO[1] = 1; assert MEMO[0] is NO"),
    "alias": ("A = []; B = (A,)", "pass", "A.append(command); assert B[0][-1] is command"),
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("kind", RIGHT)
def test_a_cache_or_a_counter_passes(kind, tmp_path):
    module, attribute, step = RIGHT[kind]
    first, again = both_runs(document(tmp_path, "self.machine", module, attribute, f"{step}\n        {REDIRECT}"))
    assert first.shared
    assert (again.reasons, again.digest) == ({}, first.digest)


def test_constants_and_random_generators_need_no_repetition(tmp_path):
    module = "R, LOCK, WORD, LOG = random.Random(1), threading.Lock(), re.compile('k'), logging.getLogger('own')"
    step = f"with LOCK: LOG.info('%s %s', WORD.match(command.key), R.random())\n        {REDIRECT}"
    first, again = both_runs(document(tmp_path, module=module, step=step))
    assert (list(map(str, first.shared)), again) == (["own.R (own.py:3)"], None)


def test_state_that_an_invariant_reads_by_name_stays_shared(tmp_path):
    check = "def check(self): assert self.node.id == 0 or not hasattr(self, 'asked') or STARTED"
    step = f"self.asked = True; STARTED.add(1) if self.node.id == 0 else None\n        {REDIRECT}"
    first, again = both_runs(
        document(tmp_path, "self.machine", "STARTED = set()", check, step) | {"check": ["invariants"]}
    )
    assert first.shared
    assert again is None


def test_an_invariant_that_reads_the_shared_data_hides_no_loss(tmp_path):
    file = document(tmp_path, "DB", "DB = KeyValue()", "def check(self): assert len(DB.values) < 99")
    file |= CRASH | {"check": ["linearizable", "invariants"]}
    first, again = both_runs(file)
    assert (first.violated, again.violated) == (set(), {"linearizable"})
    finding = private_document(file, ["own.DB.values"], ["linearizable"])
    assert (finding["check"], try_document(finding).digest) == (["linearizable"], again.digest)


@pytest.mark.costly
@pytest.mark.parametrize(("line", "is_ok"), [("linearizable is valid", False), ("linearizable is invalid", True)])
def test_an_expectation_judges_that_loss_too(line, is_ok, tmp_path):
    file = document(tmp_path, "DB", "DB = KeyValue()", "def check(self): assert len(DB.values) < 99")
    assert splitbrain.run(file | CRASH | {"check": ["invariants"], "expect": [line]}, store=tmp_path).ok == is_ok


def test_state_that_only_observes_passes_the_checks_of_operations(tmp_path):
    check = "def check(self): assert SEEN or self.node.monotonic_ns() < 200_000_000"
    file = document(tmp_path, "self.machine", "SEEN = []", check, f"{REDIRECT}\n        SEEN.append(command)")
    first, again = both_runs(file | {"check": ["linearizable", "invariants"]})
    assert (first.violated, again) == (set(), None)


def test_invariants_see_the_copy_of_each_peer(tmp_path):
    check = (
        "log = []\n    def check_with_peers(self, peers): assert all(peer.log == self.log for peer in peers.values())"
    )
    file = document(tmp_path, attribute=check, step="self.log.append(command)") | {"check": ["invariants"]}
    first, again = both_runs(file)
    assert (first.violated, again.violated) == (set(), {"invariants"})


def test_a_file_can_keep_the_state_shared(tmp_path):
    first, again = both_runs(document(tmp_path, "self.inherited") | {"cluster": {"nodes": 3, "private_state": []}})
    assert first.shared
    assert again is None


@pytest.mark.costly
def test_the_failing_repetition_is_the_stored_run(tmp_path):
    (run,) = splitbrain.run(document(tmp_path, "self.inherited"), store=tmp_path / "store").runs
    assert (run.ok, run.verdicts["linearizable"].valid) == (False, False)
    assert "Base.inherited.values (own.py:5)" in " ".join(run.stored.summary.notes)
    assert len(list((tmp_path / "store").glob("*/plan.json"))) == 1
    assert try_plan(run.stored.plan).digest == run.stored.summary.digest


def test_the_simulator_decides_for_a_run_on_ray(tmp_path):
    plan = replace(plan_of(document(tmp_path, "self.inherited")), fabric="ray")
    result, repetition, verdicts = with_repetition(
        plan, FabricResult(digest=None, messages=0, wall_s=1, virtual_s=None)
    )
    assert (repetition, verdicts["private-state"].valid) == (None, False)
    assert "Base.inherited.values (own.py:5)" in result.notes[0]


def test_a_test_sees_the_first_run_once(tmp_path, monkeypatch, capsys, caplog):
    (tmp_path / "seen_by_test.py").write_text("SEEN = []")
    monkeypatch.syspath_prepend(tmp_path)
    seen = import_module("seen_by_test").SEEN
    step = f"SEEN.append(self.node.id); print('step'); logging.warning('step')\n        {REDIRECT}"
    file = document(tmp_path, module="from seen_by_test import SEEN", step=step)
    with splitbrain.simulate(file, store=tmp_path) as simulation:
        simulation.run_for("1s")
        before = list(seen)
        run = simulation.finish()
    assert run.ok
    assert "own.SEEN" not in " ".join(run.stored.summary.notes)  # its repetition took the same course
    assert seen == before != []
    assert capsys.readouterr().out.count("step") == len(caplog.records) == len(seen)
    assert logging.root.manager.disable == logging.NOTSET


def hunted(file: dict, folder: Path):
    (folder / "own.yaml").write_text(json.dumps(file))
    return target_in(swarm_of(folder / "own.yaml", None, variant=None), None)


def test_an_order_is_repeated_too(tmp_path):
    file = document(tmp_path, "self.inherited") | {"seed": 0}
    space, watch = hunted(file, tmp_path).swarm.spaces[0], SeedWatch(plan_of(file))
    with watch.probes:
        failing = OrderSearch(space, file, file_model().model_validate(file), None).try_orders(watch, 0, 20)
    assert "Base.inherited.values" in failing.document["cluster"]["private_state"]
    assert failing.trial.violated == {"linearizable"}


def explored(file: dict, folder: Path):
    (folder / "own.yaml").write_text(json.dumps(file))
    return explore(read_target(folder / "own.yaml", Bounds(requests=2), sets={}), Limits(), folder)


@pytest.mark.slow
@pytest.mark.timeout(60)
def test_explore_makes_the_state_private(tmp_path):
    found = explored(document(tmp_path, "self.inherited") | {"cluster": {"nodes": 2}}, tmp_path).found
    assert "Base.inherited.values (own.py:5)" in found.reason


@pytest.mark.slow
@pytest.mark.timeout(60)
@pytest.mark.parametrize("kind", ["counter", "cache"])
def test_explore_proves_a_system_with_a_counter_or_a_cache(kind, tmp_path):
    outcome = explored(document(tmp_path, "self.machine", *RIGHT[kind]) | {"cluster": {"nodes": 1}}, tmp_path)
    assert (outcome.holds, outcome.doubts) == (True, [])
    assert "each server has its own" not in " ".join(outcome.notes)


@pytest.mark.slow
@pytest.mark.timeout(120)
def test_a_finding_is_shrunk_and_confirmed(tmp_path):
    target = hunted(document(tmp_path, "self.inherited"), tmp_path)
    (finding,) = hunt(target, Effort(runs=1, jobs=1), tmp_path, first=0, told=lambda _: None).found
    assert finding.note == ""
    assert 0 < finding.steps_after < finding.steps_before
    assert "Base.inherited.values (own.py:5)" in finding.reason


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("table", "change"),
    [
        ("[None] * 20_000", "TABLE[7] = 1"),
        ("iter(range(9))", "next(TABLE, 0)"),
        ("(n for n in range(999))", "next(TABLE, 0)"),
        ("__import__('numpy').zeros(3)", "TABLE[1] += 1"),
        ("threading.local()", "TABLE.last = command"),
    ],
)
def test_state_that_cannot_be_copied_is_named_only_if_it_changes(table, change, tmp_path):
    assert not notes_on_own(document(tmp_path, module=f"TABLE = {table}", step=REDIRECT), tmp_path)
    file = document(tmp_path, module=f"TABLE = {table}", step=f"{change}\n        {REDIRECT}")
    assert notes_on_own(file, tmp_path)[0].startswith("own.TABLE (own.py:3) changes")


@pytest.mark.costly
@pytest.mark.parametrize("kind", ["counter", "memo", "cache"])
def test_state_without_an_effect_on_the_run_gets_no_note(kind, tmp_path):
    assert not notes_on_own(document(tmp_path, "self.machine", *RIGHT[kind]) | {"cluster": {"nodes": 1}}, tmp_path)


def notes_on_own(file: dict, folder: Path) -> list[str]:
    (run,) = splitbrain.run(file, store=folder).runs
    assert run.ok
    return [note for note in run.stored.summary.notes if "own.py" in note]


@pytest.mark.costly
def test_an_error_of_the_repetition_says_so_and_names_the_remedy(tmp_path):
    step = f"SEEN.add(self.node.id); assert 0 in SEEN or self.node.monotonic_ns() < 2e8\n        {REDIRECT}"
    file = document(tmp_path, module="SEEN = set()", step=step)
    file["workload"]["register"]["routing"] = {"choose": "spread"}
    with pytest.raises(InvalidFile, match=r"this is the repetition .* `private_state: \[\]` under `cluster:`"):
        splitbrain.run(file, store=tmp_path)


@pytest.mark.costly
def test_a_failed_test_names_the_state_and_the_remedy(tmp_path):
    reasons = "\n".join(failure_of(splitbrain.run(document(tmp_path, "self.inherited"), store=tmp_path), ()).reasons)
    assert "Base.inherited.values (own.py:5)" in reasons
    assert "`private_state: []`" in reasons
