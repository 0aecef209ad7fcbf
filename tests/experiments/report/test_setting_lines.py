"""Which designs share a line, which settings get a chart, and what a chart warns of."""

from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.experiments.compare.sides.settings import Setting
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.views.report.setting_lines import line_labels, lines_to_draw


def charts_of(**values):
    differing = [Setting(path, path, tuple(texts)) for path, texts in values.items()]
    return {lines.setting.path: lines for lines in lines_to_draw(differing, [""] * len(differing[0].values))}


def side(nodes, *, variant="", fabric="sim"):
    return {"": Setup("week", variant, fabric, "", {}, {"cluster.nodes": nodes}, (), {})}


def test_a_tag_parts_only_designs_that_are_alike():
    assert line_labels([side("1"), side("3"), side("5")], ["main", "", "ship"]) == ["", "", ""]
    assert line_labels([side("1"), side("3"), side("3")], ["main", "old", "new"]) == ["", "old", "new"]
    assert line_labels([side("1", variant="a"), side("3", variant="b")], ["main", "b"]) == ["a", "b"]
    assert line_labels([side("1"), side("3", fabric="ray")], ["main", "ship"]) == ["sim", "ray"]


def test_a_warning_is_about_the_designs_on_a_line():
    assert charts_of(timeout="1213", reads="aabc", attempts="1113")["timeout"].caveats == []
    assert charts_of(timeout="1223", reads="aabb", attempts="1113")["timeout"].caveats == [
        "Other settings change along reads=b too, and may be the cause: attempts."
    ]


@settings(max_examples=15)
@given(st.lists(st.text("123", min_size=3, max_size=3), min_size=2, max_size=7, unique=True))
def test_two_designs_that_differ_in_one_setting_share_a_chart(designs):
    charts = charts_of(**{path: [design[place] for design in designs] for place, path in enumerate("abc")})
    for first, one in enumerate(designs):
        for second, other in enumerate(designs):
            if sum(a != b for a, b in zip(one, other, strict=True)) == 1:
                assert any({first, second} <= lines.designs for lines in charts.values())


def test_a_setting_gets_its_chart_although_others_have_each_of_its_designs():
    assert set(charts_of(timeout="123111", nodes="333357", fsync="111222")) == {"timeout", "nodes", "fsync"}
