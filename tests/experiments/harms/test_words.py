from itertools import combinations

import pytest
from support.stores.made_harms import EVERYONE, failover, grave, harm, users

from splitbrain.experiments.results.harms.cells.cause_words import outage_text
from splitbrain.experiments.results.harms.cells.phrases import harm_text
from splitbrain.experiments.results.harms.cells.words import whom

PAUSES = tuple((at_ms, at_ms + 3_000) for at_ms in (10_000, 20_000, 30_000))
CLOSED = {"is_of_closed_loop": True}


@pytest.mark.parametrize(
    ("one", "text"),
    [
        (
            harm(seconds=10, who=users("eu"), is_total=True),
            "outage in eu for 10 s (200 failed)",
        ),
        (harm(who=users("", "write"), is_total=True, count=2), "outage of writes for 2 s (2 failed)"),
        (harm(seconds=30, share=0.05), "5% fail for 30 s (90)"),
        (harm(share=0.98), "98% fail for 2 s (118)"),
        (harm(who=users("eu", "write"), share=0.4, seconds=9), "40% of writes in eu fail for 9 s (36)"),
        (harm(who=users("eu", "read") + users("us", "write")), "all reads in eu and writes in us fail for 2 s (40)"),
        (harm(seconds=9, spans_ms=PAUSES), "all fail in 3 bursts, 9 s in all (540)"),
        (harm(share=0.5, lasts_to_end=True), "50% fail for 2 s, to the end (60)"),
        (harm(seconds=0.05, count=3), "3 requests fail"),
        (harm(who=users("", "write"), count=1), "1 write fails"),
        (harm(share=0.4, refused=48, refusal="circuit open"), "40% refused for 2 s (48): circuit open"),
        (
            harm("slow", who=users("ap"), wait_ms=180, longest_wait_ms=360),
            "all slow in ap for 2 s: 180 ms, at most 360 ms",
        ),
        (harm("slow", wait_ms=130, longest_wait_ms=2_600), "all slow for 2 s: 130 ms, at most 2.6 s"),
        (harm("slow", throughput_ops_s=53.0, usual_throughput_ops_s=232.0, **CLOSED), "53/s instead of 232/s for 2 s"),
        (harm(count=9, share=0.1, **CLOSED), "9 requests fail for 2 s"),
        (harm("stale", share=0.89, who=users("eu", "read"), seconds=15), "89% of reads stale in eu for 15 s"),
        (harm("stale", count=2, who=users("", "read")), "2 reads stale"),
        (grave("lost", count=3, is_lower_bound=True), "at least 3 writes lost"),
        (grave("lost", count=3, is_overwritten=True), "3 writes overwritten concurrently"),
        (harm(is_unknown=True), "too few requests to tell"),
        (grave("lost", count=24), "24 writes lost"),
        (grave("lost", count=27, lacking=("n1",)), "27 writes missing on n1"),
        (grave("lost", count=3, is_unknown=True), "3 writes may be lost"),
        (grave("check", check="linearizable", is_expected=True), "check linearizable fails, as expected"),
    ],
)
def test_a_phrase_says_who_how_and_for_how_long(one, text):
    assert harm_text(one, EVERYONE) == text


def test_different_users_never_have_the_same_name():
    subsets = [subset for size in range(len(EVERYONE)) for subset in combinations(EVERYONE, size + 1)]
    assert len({whom(subset, EVERYONE) for subset in subsets}) == len(subsets)


def test_a_failover_gives_the_clusters_own_time():
    assert outage_text(failover(1.2)) == "new leader after 1.2 s"
