"""Reads the numbers of whole runs from a screen and from a page, as a user would."""

import re
from decimal import Decimal
from html import unescape

from support.laws.period_screen import TEXT

NUMBER = re.compile(r"(?:at least |> ?)?(\d[\d,]*(?:\.\d+)?)(%| ms| s|/s)?(?: .*)?")
UNITS = {"%": 0.01, " s": 1_000}
WORDS_FOR_ZERO = ("none", "none found")


def is_printed_as(value, text):
    """Whether a text such as `1.5 s` or `at least 12 in 1/2 runs` is a value, rounded to the digits that it has."""
    if text in WORDS_FOR_ZERO:
        return value == 0
    digits, unit = NUMBER.fullmatch(text).groups()
    number = Decimal(digits.replace(",", ""))
    last_digit = 10.0 ** number.as_tuple().exponent
    if unit == " s" and number < 10:  # `1 s` stands for `1.0 s`
        last_digit = min(last_digit, 0.1)
    return abs(value / UNITS.get(unit, 1) - float(number)) <= last_digit / 2 + 1e-9


def table_on_screen(screen, designs):
    """The texts of a wide screen's table of whole runs, by design and title."""
    titles, *lines = screen.rpartition("\nwhole runs\n")[2].splitlines()
    title_at = {match.start(): match[0] for match in TEXT.finditer(titles)}
    table = {}
    for line in lines:
        texts = {match.start(): match[0] for match in TEXT.finditer(line)}
        if texts.get(0) in designs:
            table[texts[0]] = {title: texts.get(place) for place, title in title_at.items()}
    return table


def table_on_page(page):
    """The same of a page. The columns with one title come first."""
    head, body = re.search(r'(?s)<table class="designs">.*?<thead>(.*?)</tr>.*?<tbody>(.*?)</tbody>', page).groups()
    titles = _texts_of_cells(head)
    rows = (_texts_of_cells(row) for row in body.split("</tr>")[:-1])
    return {texts[0]: dict(zip(titles, texts, strict=False)) for texts in rows}


def rows_on_screen(screen, titles):
    """The texts beside some titles, on the screen of one or two designs."""
    lines = (TEXT.findall(line) for line in screen.splitlines())
    return {texts[0]: texts[1:] for texts in lines if texts and texts[0] in titles}


def _texts_of_cells(html):
    cells = re.findall(r"(?s)<t[hd]\b[^>]*>(.*?)</t[hd]>", html)
    return [" ".join(unescape(re.sub("<[^>]*>", " ", cell)).split()) for cell in cells]
