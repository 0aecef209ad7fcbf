"""The failovers and counts of requests that a sentence quotes from two cells of the table of harms."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import failover, harm, result

from splitbrain.experiments.compare.answer.contrasts import readers_of
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.users.measures import ANSWERED, FAILED, FAILOVER, REFUSED, TAIL, THROUGHPUT
from splitbrain.experiments.compare.users.user_changes import Certainty


def contrasts(measure, baseline, side, when=""):
    """Each figure that can be read from cells with these harms, as its title and the numbers of both sides."""
    finding = Finding("worse", Certainty.SURE, "users", measure.name, "", {}, (1, 2), measure=measure, when=when)
    found = (read(result(*baseline), result(*side)) for read in readers_of(finding))
    return [(contrast.title, contrast.baseline_harm, contrast.side_harm) for contrast in found if contrast]


@pytest.mark.parametrize(
    ("side", "expected"),
    [
        ([failover(3)], [("time to a new leader", 2_000, 3_000)]),
        ([replace(failover(3), service="other")], []),
        ([replace(failover(3), is_failover=False)], []),
        ([], []),
    ],
)
def test_failovers_are_compared_if_the_same_service_had_one_on_both_sides(side, expected):
    assert contrasts(FAILOVER, [failover(2)], side) == expected


@pytest.mark.parametrize(
    ("measure", "expected"),
    [
        (FAILED, [("failed requests", 0, 30)]),
        (REFUSED, [("refused requests", 60, 0)]),
        (ANSWERED, [("failed requests", 0, 30), ("refused requests", 60, 0)]),
        (TAIL, []),
    ],
)
def test_each_share_is_quoted_by_its_own_kind_of_request(measure, expected):
    assert contrasts(measure, [harm("refused", share=0.5)], [harm("failed", share=0.25)]) == expected


@pytest.mark.parametrize(("when", "expected"), [("during crash", [("no answers", 0, 3_000)]), ("", [])])
def test_an_outage_shows_a_throughput_only_in_a_part_of_the_run(when, expected):
    assert contrasts(THROUGHPUT, [], [harm(seconds=3, is_total=True)], when) == expected
