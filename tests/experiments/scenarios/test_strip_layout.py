"""The layout of a long table, with made-up strips."""

import pytest
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, scenarios_of, stale

from splitbrain.experiments.pipeline.scenarios import with_strip_series
from splitbrain.experiments.views.scenarios import lines, strip_layout
from splitbrain.experiments.views.scenarios.row_strips import RowStrips
from splitbrain.experiments.views.strips.marks import median_marks

STRIP = "██|······"


def outage(seconds, *hits, **fields):
    return cut(failed(5, 5 + seconds, **fields), *hits)


@pytest.fixture(autouse=True)
def _made_strips(monkeypatch):
    """Each cell gets the same strip. The first two rows cover 10 s, and the others 20 s."""

    def row_strips(rows):
        lengths_ns = [10**10 if index < 2 else 2 * 10**10 for index in range(len(rows))]
        return RowStrips([[STRIP] * len(row.cells) for row in rows], lengths_ns, ["| last fault ends"])

    monkeypatch.setattr(strip_layout, "row_strips", row_strips)


def drawn(failures, width=100):
    harms = scenarios_of(failures)
    return [line.plain for line in strip_layout.lines_with_strips(with_strip_series(harms), width, harms.designs)]


def squeezed(texts):
    return [" ".join(text.split()) for text in texts]


def test_each_failure_has_a_line_and_an_axis_stands_where_the_scale_changes():
    texts = squeezed(drawn({f"fault {length}": [outage(length)] for length in (3, 9, 1)}))
    assert texts[2:7] == [
        "since the fault 0----10 s",
        f"fault 3 {STRIP} down 3 s (300)",
        f"fault 9 {STRIP} down 9 s (900)",
        "since the fault 0----20 s",
        f"fault 1 {STRIP} down 1 s (100)",
    ]
    assert texts[7] == "| last fault ends (N) failed or refused in all"


def test_a_loss_stands_below_the_strip_and_a_cause_in_a_note():
    texts = squeezed(drawn({"kill": [outage(3, is_saturated=True).having(grave("lost", count=2)), cut()]}))
    assert texts[3:5] == [f"kill {STRIP} down 3 s (300) [1] {STRIP} no impact", "2 writes lost"]
    assert texts[-1] == "[1] n1 is saturated"


def test_failures_beyond_the_caption_are_counted_and_explained():
    texts = squeezed(drawn({"kill": [outage(3, failed(15, 19, every=100))]}))
    assert f"kill {STRIP} down 3 s (304)" in texts
    assert any("(N) failed or refused in all" in text for text in texts)


@pytest.mark.parametrize(("width", "heads"), [(99, ["a b c"]), (98, ["a b", "c"]), (70, ["a", "b", "c"])])
def test_designs_that_do_not_fit_continue_below(width, heads):
    texts = drawn({"kill": [outage(length) for length in (3, 9, 1)]}, width)
    assert [text for text in squeezed(texts) if text and set(text) <= set("abc ")] == heads
    assert max(map(len, texts)) <= width


def test_spare_room_goes_to_the_column_that_needs_it():
    title = "a title of well over 15 letters"
    assert f"{title} {STRIP} down 3 s (300)" in squeezed(drawn({title: [outage(3)]}, width=60))


@pytest.mark.costly
@pytest.mark.parametrize(("failures", "has_strips"), [(3, False), (22, True)])
def test_only_a_long_table_gets_strips(failures, has_strips):
    runs = [outage(1 + index / 10, stale(9, 10, "eu", every=2)) for index in range(failures)]
    harms = scenarios_of({f"fault {index}": [run] for index, run in enumerate(runs)})
    assert any(STRIP in line.plain for line in lines.fitted_lines(with_strip_series(harms), 50)) == has_strips


def test_a_strip_of_several_seeds_has_their_median_and_hides_no_harm():
    assert median_marks(["·█·~▁ ", "·▁·~█·", "·▄~█▂ "]) == "·▄▒▒▂·"
