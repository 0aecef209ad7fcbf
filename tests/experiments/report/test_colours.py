"""Whatever is written on a page can be read on what it stands on, in light and in dark."""

import re
from itertools import combinations

import pytest

from splitbrain.experiments.views.report.harm_areas import LAYERS
from splitbrain.experiments.views.report.page import FILES

TEXTS = {
    "paper": ("ink", "soft", "faint", "accent", "ok", "bad", "unsure", "band-ink", "series-1", "series-2", "series-3"),
    "raised": ("ink", "soft", "faint"),
    "wash": ("ink", "soft"),
    "ok-wash": ("ink", "ok"),
    "bad-wash": ("ink", "soft", "bad"),
    "unsure-wash": ("ink", "unsure"),
    "series-1": ("paper",),  # the term on a leader's bar
}
"""What is written on what."""
ENOUGH = 4.5  # WCAG 2.1, success criterion 1.4.3


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_texts_stand_out_from_what_they_are_written_on(scheme):
    colours = palette(scheme)
    weak = {
        (text, ground): round(contrast(colours[text], colours[ground]), 2)
        for ground, texts in TEXTS.items()
        for text in texts
        if contrast(colours[text], colours[ground]) < ENOUGH
    }
    assert weak == {}


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_layers_of_a_chart_differ_in_greyscale(scheme):
    colours = [palette(scheme)[f"harm-{layer}"] for layer in LAYERS]
    assert min(contrast(*pair) for pair in combinations(colours, 2)) >= 1.4


def test_the_button_and_the_system_give_the_same_dark():
    css = (FILES / "style.css").read_text()
    by_system, by_button = (
        variables(css, start) for start in (':not([data-theme="light"]) {', '[data-theme="dark"] {')
    )
    assert by_system == by_button


def palette(scheme: str) -> dict[str, str]:
    return variables((FILES / "style.css").read_text(), ":root {" if scheme == "light" else '[data-theme="dark"] {')


def variables(css: str, start: str) -> dict[str, str]:
    """The colours that the first block with this beginning sets."""
    block = css[css.index(start) :]
    return dict(re.findall(r"--([\w-]+): (#[0-9a-f]{6})", block[: block.index("}")]))


def contrast(one: str, other: str) -> float:
    """The ratio of two colours' luminances, as WCAG counts it: 1 to 21."""
    darker, lighter = sorted(map(luminance, (one, other)))
    return (lighter + 0.05) / (darker + 0.05)


def luminance(colour: str) -> float:
    shares = [int(colour[place : place + 2], 16) / 255 for place in (1, 3, 5)]
    red, green, blue = (one / 12.92 if one <= 0.04045 else ((one + 0.055) / 1.055) ** 2.4 for one in shares)
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue
