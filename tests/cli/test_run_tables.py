"""The table of staleness leaves out what tells nothing."""

from rich.console import Console

from splitbrain.experiments.views.terminal.run_view import print_staleness


def lines_of(view, variants):
    out = Console(width=100, color_system=None)
    with out.capture() as captured:
        view(out, variants)
    return [" ".join(line.split()) for line in captured.get().splitlines() if line.strip()]


def test_staleness_by_age_is_printed_only_beside_a_prediction():
    measured = {"stale_share[age=0-10ms]": 0.2}
    predicted = {"pbs_stale_share[age=0-10ms]": 0.3}
    assert lines_of(print_staleness, {"": [measured]}) == []
    assert lines_of(print_staleness, {"": [measured | predicted]})[1:] == ["measured 20.0%", "PBS 30.0%"]
