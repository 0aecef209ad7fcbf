"""Advice for a number with commas, which may separate thousands or decimals."""

import re

_NUMBER = re.compile(r"(?<![\d.])\d+(?:,\d+)+(?:\.\d+)?")
_THOUSANDS = re.compile(r"[1-9]\d{0,2}(?:,\d{3})+(?:\.\d+)?")


def comma_advice(typed: str) -> str:
    """Every number that one with commas may mean, and how to write it; empty if the text has none."""
    numbers = list(_NUMBER.finditer(typed))
    if len(numbers) != 1:
        return ""
    number = numbers[0][0]
    before, after = typed[: numbers[0].start()], typed[numbers[0].end() :]
    ways = []
    if _THOUSANDS.fullmatch(number):
        ways.append(f"thousands without a comma: {before}{number.replace(',', '')}{after}")
    if number.count(",") == 1 and "." not in number:
        ways.append(f"decimals with a point: {before}{number.replace(',', '.')}{after}")
    return f"write {', or '.join(ways)}" if ways else ""
