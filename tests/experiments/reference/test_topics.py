"""Experiments and systems are listed by topic, and a metric is found by the name that screens give it."""

from pathlib import Path

import pytest
from support.command import splitbrain

from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.define.spec.messages import SIMILAR_SYSTEMS
from splitbrain.experiments.measure.metric_titles import TITLES, title_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.terms import METRIC_OF_HEAD
from splitbrain.experiments.views.reference.topics import topics_of

NAMES = {"experiments": names_of_experiments(), "systems": list(SYSTEMS)}


@pytest.mark.parametrize("what", NAMES)
def test_each_name_has_exactly_one_topic(what):
    assert sorted(name for names in topics_of(what).values() for name in names) == sorted(NAMES[what])


@pytest.mark.costly
@pytest.mark.parametrize("what", NAMES)
def test_all_topics_fit_on_one_screen(what):
    lines = splitbrain("list", what).out.splitlines()
    assert lines[0].startswith("Start here")
    assert all(any(line.startswith(topic) for line in lines) for topic in topics_of(what))
    assert len(lines) <= 24
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize("topic", ["real-servers", "Real servers", "real"])
def test_a_topic_has_only_its_own_names(topic):
    rows = splitbrain("list", "systems", topic, "--json").document["systems"]
    assert {row["name"] for row in rows} == set(topics_of("systems")["Real servers"])


@pytest.mark.parametrize(
    ("arguments", "advice"), [(("systems", "nothing"), "start-here"), (("faults", "disk"), "splitbrain list faults")]
)
def test_a_wrong_topic_is_refused(arguments, advice):
    said = splitbrain("list", *arguments)
    assert (said.code, advice in said.err) == (2, True)


@pytest.mark.parametrize("part", ["system: Kafka", "services: {log: {kafka: {}}}"])
def test_a_product_gets_a_hint_of_the_system_that_is_like_it(part, tmp_path: Path):
    (tmp_path / "a.yaml").write_text(f"name: a\nduration: 1s\n{part}\n")
    assert "built-in system is broker" in " ".join(splitbrain("validate", tmp_path / "a.yaml").err.split())


def test_hints_lead_from_unknown_names_to_known_ones():
    assert set(SIMILAR_SYSTEMS.values()) <= set(SYSTEMS)
    assert set(SIMILAR_SYSTEMS).isdisjoint(SYSTEMS)


def test_each_title_belongs_to_one_metric():
    by_title = glossary.metrics_by_title()
    assert [by_title[glossary.named(title_of(name)).lower()] for name in METRICS] == list(METRICS)
    assert {*TITLES, *METRIC_OF_HEAD.values()} <= set(METRICS)


@pytest.mark.parametrize(
    ("word", "metric"),
    [
        ("answered", "availability"),
        ("availability", "availability"),
        ("time without a leader", "leaderless_ms"),
        ("longest outage, from eu", "longest_outage_ms"),
    ],
)
def test_explain_gives_the_identifier_and_the_title(word, metric):
    identifier, _, title, *_ = splitbrain("explain", word).out.splitlines()
    assert identifier == f"{metric} (metric)"
    assert f'"{title_of(metric)}"' in title


@pytest.mark.costly
def test_explain_prints_shared_settings_once_and_then_the_defaults_that_differ():
    text = " ".join(splitbrain("explain", "raft").out.split())
    assert text.count("promote_lag") == 1
    assert "defaults to `snapshot_every: 10000`." in text
    assert all(term["settings"] for term in splitbrain("explain", "raft", "--json").document["terms"])
