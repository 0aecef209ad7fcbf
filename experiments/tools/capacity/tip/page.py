"""The HTML page of a search: one bar per case across the trigger's sizes, legible on a phone."""

from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.capacity.tip.bars import COLOURS, size_axis, size_bar
from splitbrain.experiments.tools.capacity.tip.outcome import (
    MEANINGS,
    CaseResult,
    Outcome,
    longest_text,
)
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.charts import Key, key_entry
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Page, Section
from splitbrain.experiments.views.report.words import table

KEYS = (
    *(Key("box", colour, MEANINGS[sign]) for sign, colour in COLOURS.items()),
    Key("point", "--ink", "recovers, although the same seed does not recover from a smaller size"),
)
ABOUT = (
    "A service has recovered if, in the last part of a run, its clients get at least 90% of the on-time responses "
    "that they get without the trigger, with the same seed, and no client group is still down. Each bar covers all "
    "sizes of the trigger, a tenth apart. A size that was tried has the colour of its worst seed; the others are "
    "blank."
)


def tip_page(outcome: Outcome, commands: dict[str, str]) -> Page:
    """The whole page."""
    cases = outcome.cases
    bars = [_bar(outcome, case) for case in cases]
    seeds = [f"seed {seed}" for seed in outcome.seeds]
    rows: list[list[Child]] = [[case.name, *_by_seed(outcome, case), longest_text(case)] for case in cases]
    by_seed = table(["case", *seeds, "longest runs"], rows, figures=1)
    sections = [
        Section(
            "map",
            "Map",
            h(
                "div",
                h("h2", "The size from which the service does not recover"),
                h("p", ABOUT, cls="lead"),
                h("p", [key_entry(key) for key in KEYS], cls="tip-keys"),
                h("div", bars, size_axis(outcome.sizes), cls="tips"),
                verdicts.command_list(commands),
            ),
        ),
        Section("seeds", "By seed", h("div", h("h2", "By seed"), by_seed)),
    ]
    facts = [outcome.trigger, f"seeds: {len(outcome.seeds)}", f"{counted(outcome.runs, 'run')} on the simulator"]
    head = h(
        "header",
        h("div", [h("span", fact) for fact in facts], cls="eyebrow"),
        h("h1", outcome.experiment, h("span", f" and its {outcome.fault}", cls="variant")),
        _banner(outcome),
        cls="head",
    )
    return Page(title=f"Tipping points of {outcome.experiment}", head=head, sections=sections, data={})


def _banner(outcome: Outcome) -> Markup:
    base, moved = outcome.cases[0], outcome.moved_most()
    most = "; ".join(f"{case.name}: {outcome.words(case)}" for case in moved)
    reasons = [h("p", f"Of the changes tried, it moves most with {most}.")] if moved else []
    words, longest = outcome.words(base), longest_text(base)
    if base.is_down:
        return verdicts.banner(
            "bad", "Down without a trigger", "Requests are not answered on time even without it.", reasons
        )
    if outcome.has_point(base):
        summary = f"From a size of {words}, not by the end of runs of {longest}."
        if base.is_rising:
            return verdicts.banner(
                "unsure", "Not recovered yet", f"{summary} The tipping point rises in longer runs.", reasons
            )
        return verdicts.banner("bad", "It does not recover", summary, reasons)
    if base.is_late:
        return verdicts.banner("unsure", "It recovers late", f"It {words}, within runs of {longest}.", reasons)
    summary = f"It recovers from the {counted(len(base.worst()), 'size')} tried, of {len(outcome.sizes)} up to "
    return verdicts.banner("ok", "No tipping point found", f"{summary}{outcome.sizes[-1]}.", reasons)


def _bar(outcome: Outcome, case: CaseResult) -> Markup:
    """One case: its name and tipping point as text, above a bar from the smallest size to the largest."""
    words = "; ".join((outcome.words(case), *outcome.remarks(case)))
    dots = {index: f"recovers from {outcome.size(index)}" for index in case.exceptions()}
    return size_bar(outcome.sizes, case.worst(), MEANINGS, name=case.name, words=words, dots=dots)


def _by_seed(outcome: Outcome, case: CaseResult) -> list[str]:
    if case.is_down:
        return ["not searched"] * len(outcome.seeds)
    late = "late from " if case.is_late else ""
    return [(late if index < len(outcome.sizes) else "") + outcome.size(index) for index in case.places]
