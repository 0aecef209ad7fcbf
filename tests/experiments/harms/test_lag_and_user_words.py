"""The words on the machine's lag, and the short names of users."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import EVERYONE, run, users

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells import user_names
from splitbrain.experiments.results.store.harms import LateTime
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.views.tables.lag_words import lag_line


def late(*spans_ms):
    return run(machine_late=tuple(LateTime(span_ms=span_ms) for span_ms in spans_ms), lag_margin_ms=0).summary


def lagging(factor):
    return replace(run(lag_factors={"latency_p50_ms": factor}, lag_margin_ms=0).summary, metrics={"latency_p50_ms": 90})


def test_lateness_reaches_from_the_earliest_begin_to_the_latest_end():
    summaries = [late((5_000, 6_000), (4_100, 4_500)), run().summary, late((7_000, 8_000), (6_000, 7_000))]
    assert lag_line(summaries, {}) == "The machine was overloaded between 4.1 and 8 s in 2 of 3 runs."
    assert lag_line([late((5_000, 5_020))], {}) == "The machine was overloaded at 5 s."


@pytest.mark.parametrize(
    ("factors", "left_open"),
    [((3,), "30 to 90 ms"), ((3, 1.5), "a 30 to 90 ms, b 60 to 90 ms"), ((3, 3, 1.001, 3), "3 designs")],
)
def test_the_ranges_of_up_to_two_designs_are_stated(factors, left_open):
    by_design = {name: [lagging(factor)] for name, factor in zip("abcd", factors, strict=False)}
    assert lag_line(by_design["a"], by_design) == f"Scheduling delay makes latency p50 ({left_open}) uncertain."


def test_lag_that_changes_no_number_is_not_mentioned():
    assert lag_line([lagging(1.001)], {"a": [lagging(1.001)]}) == ""


@pytest.mark.parametrize(
    ("some", "text"),
    [
        (EVERYONE, ""),
        (users("eu"), "eu-west-1"),
        (users(function="write"), "writes"),
        (users("us", "write") + users("eu", "write"), "writes in eu, us"),
        (users("ap", "read") + users("us"), "us-east-1; reads in ap-southeast-1"),
    ],
)
def test_users_are_named_by_what_tells_them_from_everyone(some, text):
    assert user_names.users_text(some, EVERYONE) == text


@pytest.mark.parametrize(
    ("count", "text"), [(3, "place0, place1, place2"), (4, "place0 and 3 more"), (7, "all but place7")]
)
def test_regions_get_the_shorter_list_or_are_counted(count, text):
    everyone = [UserGroup(f"place{index}", "shop", "read") for index in range(8)]
    assert user_names.users_text(everyone[:count], everyone) == text


def test_a_place_has_the_fewest_words_that_tell_it_from_the_others():
    regions = ["eu-west-1", "us-east-1", "us-west-1", "us-west-2"]
    assert [user_names.short_region(one, regions) for one in regions] == ["eu", "us-east", "us-west-1", "us-west-2"]
    zones = {"eu-west-1a", "eu-west-1b"}
    assert user_names.short_region("eu-west-1a", zones) == "1a"
    assert user_names.short_regions(zones, zones | {"us-east-1a"}) == "eu"


def test_only_nouns_have_a_plural_and_a_singular():
    plurals = [user_names.requests_text(name, "operations") for name in ("write", DELIVERY, "cas")]
    assert plurals == ["writes", "deliveries", "cas operations"]
    assert list(map(user_names.singular, plurals)) == ["write", "delivery", "of the cas operations"]
