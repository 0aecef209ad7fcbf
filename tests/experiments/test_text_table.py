"""Tables in narrow terminals: sentences get several lines; names, heads and figures stay whole."""

from io import StringIO

import pytest

from splitbrain.experiments.views.terminal.output import plain_table
from splitbrain.experiments.views.terminal.plain_console import PlainConsole

ROW = ("7132c67d", "us-east-1", "1,764.6", "100.00%", "a reason of several words that may be broken anywhere")


def printed(width: int) -> str:
    table = plain_table("run", "clients", "p99 ms", "availability", "because")
    table.columns[2].justify = "right"
    table.add_row(*ROW)
    out = StringIO()
    PlainConsole(file=out, width=width, markup=False, highlight=False).print(table)
    return out.getvalue()


@pytest.mark.parametrize("width", [120, 80, 50, 20])
def test_no_word_is_cut_however_narrow_the_terminal_is(width: int) -> None:
    words = printed(width).split()
    assert set(" ".join(ROW).split()) | {"run", "clients", "availability", "because"} <= set(words)


@pytest.mark.parametrize("width", [120, 80, 60])
def test_a_table_fits_where_its_longest_words_do(width: int) -> None:
    assert max(map(len, printed(width).splitlines())) <= width


def test_figures_of_several_words_stay_in_one_line() -> None:
    table = plain_table("because", "95% interval", right=1)
    table.add_row("several words that may be broken", "-98.2% to -80.1%")
    out = StringIO()
    PlainConsole(file=out, width=24, markup=False, highlight=False).print(table)
    assert "-98.2% to -80.1%" in out.getvalue()


def test_columns_stand_apart_where_a_sentence_takes_several_lines_anyway() -> None:
    assert "7132c67d  us-east-1  1,764.6  100.00%" in printed(80)
    assert "7132c67d us-east-1 1,764.6 100.00%" in printed(50)
