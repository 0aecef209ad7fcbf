"""Which Rafts get a derived election timeout, what `like: paper` selects, and what stored files keep."""

import json

import pytest
import yaml
from msgspec.structs import replace
from support.command import splitbrain
from support.releases import LAST

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.plan.parameters import default_parameters_of
from splitbrain.experiments.run.trial import plan_of, try_plan

FAR = {"regions": {"a": 1, "b": 1, "c": 1}, "latency": {"a": {"b": "20ms", "c": "201ms"}, "b": {"c": "90ms"}}}
FILE = {"name": "far", "cluster": FAR, "workload": "manual", "duration": "3s"}
DERIVED = {
    "election_timeout_ns": [1050 * MS, 2100 * MS],
    "early_election": True,
    "pre_vote": True,
    "check_quorum": True,
}
GUARDED = DERIVED | {"election_timeout_ns": [150 * MS, 300 * MS], "early_election": False}
PAPER = GUARDED | {"pre_vote": False, "check_quorum": False}
OWN = """
from splitbrain.nodes import MS, DurationRangeNs, Raft, RaftSettings

class Plain(Raft):
    pass

class PatientSettings(RaftSettings, frozen=True):
    election_timeout_ns: DurationRangeNs = (700 * MS, 900 * MS)

class Patient(Raft):
    settings_type = PatientSettings
"""
PATIENT = {"election_timeout_ns": [700 * MS, 900 * MS]}


@pytest.fixture(autouse=True)
def own_classes(tmp_path, monkeypatch):
    (tmp_path / "own.py").write_text(OWN)
    monkeypatch.chdir(tmp_path)


def election_values(settings):
    settings = json.loads(json.dumps(settings.get("raft", settings)))
    return {key: settings[key] for key in DERIVED}


@pytest.mark.parametrize(
    ("system", "values"),
    [
        ("raft", DERIVED),
        ("multi-raft", DERIVED),
        ("transactions", DERIVED),
        ("own.py:Plain", DERIVED),
        ({"raft": {"heartbeat": "500ms"}}, DERIVED),
        ({"raft": {"voters": 2}}, DERIVED),
        ({"raft": {"early_election": False}}, DERIVED | {"early_election": False}),
        ({"raft": {"election_timeout": "150ms..300ms"}}, GUARDED),
        ({"transactions": {"raft": {"election_timeout": "150ms..300ms"}}}, GUARDED),
        ("own.py:Patient", GUARDED | PATIENT),
        (
            {"raft": {"like": "etcd"}},
            GUARDED | {"election_timeout_ns": [SECOND, 2 * SECOND], "check_quorum": "shortest"},
        ),
        ({"raft": {"like": "paper"}}, PAPER),
        ({"raft": {"like": "paper", "pre_vote": True}}, PAPER | {"pre_vote": True}),
        ({"raft": {"like": "paper", "mutant": "half-is-majority"}}, PAPER),
        ({"use": "own.py:Plain", "with": {"like": "paper"}}, PAPER),
        ({"use": "own.py:Plain", "mutant": "own.py:Plain", "with": {"like": "paper"}}, PAPER),
        ({"use": "own.py:Plain", "with": {"like": None}}, DERIVED),
        ({"use": "own.py:Patient", "with": {"like": "paper"}}, PAPER | PATIENT),
    ],
)
def test_a_plan_has_the_values(system, values):
    assert election_values(plan_of(FILE | {"system": system}).system.settings) == values


@pytest.mark.parametrize(
    ("cluster", "shortest_ms"),
    [
        ({"nodes": 3}, 150),
        ({"nodes": 3, "inside_region": "200ms"}, 1000),
        ({"nodes": 1, "inside_region": "200ms"}, 150),
    ],
)
def test_round_trips_inside_a_region_count(cluster, shortest_ms):
    settings = plan_of(FILE | {"cluster": cluster, "system": "raft"}).system.settings
    assert settings["election_timeout_ns"][0] == shortest_ms * MS


def test_each_service_has_the_timeout_of_its_own_servers():
    services = {"wide": {"regions": FAR["regions"], "raft": {}}, "near": {"regions": {"a": 1, "b": 2}, "raft": {}}}
    plan = plan_of(FILE | {"cluster": {"latency": FAR["latency"]}, "services": services})
    assert [part.system.settings["election_timeout_ns"][0] for part in plan.parts] == [1050 * MS, 150 * MS]


@pytest.mark.parametrize("system", ["raft", "multi-raft", "transactions"])
def test_only_with_a_derived_timeout_does_a_server_stand_before_the_shortest_has_passed(system):
    def first_candidacy_ns(settings):
        settings = {"raft": settings} if system == "transactions" else settings
        events = try_plan(plan_of(FILE | {"system": {system: settings}}), with_recording=True).recording.events
        of_raft = ((one.time_ns, getattr(one.event, "event", one.event)) for one in events)  # a group wraps its events
        return min(time_ns for time_ns, event in of_raft if getattr(event, "role", None) == "candidate")

    assert first_candidacy_ns({}) < 1050 * MS <= first_candidacy_ns({"election_timeout": "1050ms..2100ms"})


def test_validate_shows_the_timeout_and_takes_the_paper_for_no_etcd(tmp_path):
    (tmp_path / "far.yaml").write_text(yaml.safe_dump(FILE | {"system": "raft"}))
    assert "1050ms..2100ms" in splitbrain("validate", "far.yaml", "--plan").out
    assert "etcd" not in splitbrain("validate", "far.yaml", "--set", "system.raft.like=paper").out


@pytest.mark.parametrize(
    ("system", "values"),
    [
        ("raft", PAPER),
        ({"raft": {"like": None}}, PAPER),
        ({"raft": {"pre_vote": True}}, PAPER | {"pre_vote": True}),
        (
            {"raft": {"like": "etcd"}},
            GUARDED | {"election_timeout_ns": [SECOND, 2 * SECOND], "check_quorum": "shortest"},
        ),
        ("multi-raft", GUARDED),
        ("transactions", GUARDED),
        ("own.py:Plain", PAPER),
        ({"use": "own.py:Plain", "with": {"like": None}}, PAPER),
        ("own.py:Patient", PAPER | PATIENT),
    ],
)
def test_a_file_that_the_last_release_stored_keeps_its_values(system, values, tmp_path):
    (tmp_path / "plan.json").write_bytes(min(LAST.glob("store/*/plan.json")).read_bytes())
    variants = {"other": {}, "tested": {"system": system}}
    (tmp_path / "experiment.yaml").write_text(yaml.safe_dump(FILE | {"system": "dynamo", "variants": variants}))
    plans = splitbrain("validate", "experiment.yaml", "--plan", "--json").document["plans"]
    assert election_values(plans[1]["system"]["settings"]) == values


@pytest.mark.parametrize("system", ["raft", "dynamo"])
def test_a_plan_whose_profile_is_unknown_here_has_default_parameters(system):
    plan = plan_of(FILE | {"system": system})
    plan = replace(plan, cluster=replace(plan.cluster, latency="of-another-installation"))
    assert default_parameters_of(plan)["cluster.latency"] == "of-another-installation"
