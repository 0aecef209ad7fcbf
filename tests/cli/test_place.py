"""`splitbrain place`: what it finds, what it says in a run, and what it refuses."""

import pytest
from support.command import splitbrain


def test_the_best_placement_is_calculated_and_confirmed(tmp_path):
    said = splitbrain("place", "--clients", "us-east,ap-southeast", "--latency", "textbook", "--json", store=tmp_path)
    best = said.document["placements"][0]
    assert said.document["bound_ms"] == best["worst_ms"] == min(one["worst_ms"] for one in said.document["placements"])
    for region, calculated in best["writes_ms"].items():
        assert best["simulated_ms"][region] == pytest.approx(calculated, rel=0.1)


def test_the_table_names_leaders_and_the_bound(tmp_path):
    told = splitbrain("place", "--clients", "eu-west-1", "--voters", "5", "--no-run", store=tmp_path).out
    assert "eu-west-1" in told
    assert "With at most one voter per region" in told
    assert "With all voters in eu-west-1 it takes 1.0 ms" in told


@pytest.mark.costly
def test_a_link_whose_ends_report_different_round_trips_is_calculated_as_it_is_run(tmp_path):
    """From us-west-2 to me-south-1 and back the profile's values are 48 ms apart."""
    words = ("--clients", "us-west-2", "--among", "me-south-1", "--voters", 1)
    (only,) = splitbrain("place", *words, "--json", store=tmp_path).document["placements"]
    assert 0 < only["simulated_ms"]["us-west-2"] - only["worst_ms"] < 4, "the disk's part"


@pytest.mark.parametrize(
    ("words", "wrong"),
    [
        (("--clients", "eu-west-9"), "did you mean eu-west-"),
        (("--clients", ","), "name at least one region"),
        (("--clients", "eu-west-1", "--latency", "moon"), "no latency profile"),
        (("--clients", "eu-west-1", "--among", "eu-west-1"), "3 voters"),
    ],
)
def test_what_makes_no_sense_is_told(words, wrong, tmp_path):
    said = splitbrain("place", *words, "--no-run", store=tmp_path)
    assert said.code == 2
    assert wrong in said.err
