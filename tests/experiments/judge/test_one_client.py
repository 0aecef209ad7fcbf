"""A property of several clients is not valid if one client made every call."""

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.one_client import NOTE, OF_SEVERAL
from splitbrain.experiments.run.trial import plan_of, try_plan

LOCK = '''
from splitbrain.actors.service import Service
from splitbrain.actors.workload import Call, Workload


class Open(Service):
    """Grants every request."""

    def on_acquire(self, name, ttl_ns):
        return None


class Takers(Workload, frozen=True):
    functions = ("acquire",)

    def call(self, rng, unique, seen):
        return Call("acquire", "job", 5_000_000_000)
'''
FILE = """
name: lock
services: {lock: {use: lock.py:Open}}
workload: {use: lock.py:Takers, clients: 5, rate: 5/s}
duration: 2s
check: [{linearizable: {model: lease}}]
"""


@pytest.mark.costly
@pytest.mark.parametrize(
    ("sets", "valid", "notes"),
    [((), False, None), (("record=messages",), False, None), (("workload.clients=1",), "unknown", [NOTE])],
)
def test_a_lock_that_grants_everything_is_not_valid(tmp_path, sets, valid, notes):
    write(tmp_path, LOCK, "lock.py")
    said = splitbrain("run", write(tmp_path, FILE), "--json", *(f"--set={one}" for one in sets), store=tmp_path / "s")
    again = splitbrain("check", "@last", "--json", store=tmp_path / "s")
    for document in (said.document["runs"][0], again.document):
        assert (document["verdicts"]["linearizable"]["valid"], document.get("notes")) == (valid, notes)


@pytest.mark.costly
@pytest.mark.parametrize(("workload", "decided"), [({"rate": "5/s"}, ()), ({"rate": "2000/s"}, ("serializable",))])
def test_isolation_is_judged_only_if_several_clients_called(workload, decided):
    document = {
        "name": "isolation",
        "cluster": {"nodes": 1, "latency": "lan"},
        "system": {"transactions": {"level": "serializable"}},
        "workload": {"list-append": {"clients": 5, **workload}},
        "duration": "500ms",
        "check": ["serializable"],
    }
    trial = try_plan(plan_of(document, 1))
    assert trial.operations > 0
    assert trial.decided == decided


@pytest.mark.parametrize(("model", "second", "valid"), [("mutex", 0, "unknown"), ("mutex", 1, True)])
def test_a_file_of_one_process_has_a_note(tmp_path, model, second, valid):
    calls = [(0, "acquire"), (0, "release"), (second, "acquire")]
    text = "".join(f"{{:process {p}, :type :{end}, :f :{f}}}\n" for p, f in calls for end in ("invoke", "ok"))
    document = splitbrain("check", write(tmp_path, text, "h.edn"), "--model", model, "--json").document
    assert (document["valid"], NOTE in document["notes"]) == (valid, valid == "unknown")


def test_the_checkers_of_several_clients_exist():
    assert set(CHECKERS) >= OF_SEVERAL
