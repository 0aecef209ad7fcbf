"""How a listed run ended, in a word and with the reason."""

from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.views.report.markup import Markup, h

RESULTS = {
    "ok": ("ok", "✓"),
    "not ok": ("bad", "✕"),
    "failed as expected": ("unsure", "✕"),
    "unknown": ("unsure", "?"),
    "running": ("busy", "●"),
    "interrupted": ("unsure", "■"),
    "cut off": ("unsure", "■"),
    "failed": ("bad", "✕"),
    "unreadable": ("bad", "!"),
}
"""Each result, with its style and its sign."""


def result_text(result: str) -> str:
    """A key of RESULTS in words. An unknown run does not pass, so it is not ok, as in the terminal."""
    return "not ok: unknown" if result == "unknown" else result


def reason_of(entry: Entry) -> str:
    """Whether `stop_when` ended the run, and the checks and expectations that did not pass."""
    outcomes = (entry.verdicts | entry.unmet).items()
    reasons = [f"{name} {'is unknown' if valid else 'failed'}" for name, valid in outcomes if valid is not True]
    return ", ".join(["stop_when ended it", *reasons] if entry.stopped else reasons)


def badge(result: str, text: str = "") -> Markup:
    """A result with its sign, or another text in its style."""
    style, sign = RESULTS[result]
    return h("span", h("span", sign, aria_hidden="true"), text or result_text(result), cls=f"word {style}")
