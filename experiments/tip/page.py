"""The page of a search: a bar for each case over the sizes of the trigger, legible on a phone."""

from splitbrain.experiments.report import verdicts
from splitbrain.experiments.report.figures import Key, key_entry
from splitbrain.experiments.report.markup import Child, Markup, h
from splitbrain.experiments.report.page import Page, Section
from splitbrain.experiments.report.words import table
from splitbrain.experiments.tip.outcome import Outcome, Tipped, is_round

BAR_PX = 18
KEYS = (
    Key("box", "--share-ok", "comes back"),
    Key("box", "--share-info", "comes back late"),
    Key("box", "--bad", "does not come back"),
    Key("point", "--ink", "comes back, although not from a smaller size"),
)
ABOUT = (
    "A service has come back if, in the last part of a run, its clients get at least 90% of the answers that they get "
    "without the trigger, with the same seed. Each bar goes over all sizes of the trigger, a tenth apart."
)


def tip_page(outcome: Outcome, commands: dict[str, str]) -> Page:
    """The whole page."""
    cases = outcome.cases
    bars = [_bar(outcome, case) for case in cases]
    seeds = [f"seed {seed}" for seed in outcome.seeds]
    rows: list[list[Child]] = [
        [case.name, *([outcome.size(place) for place in case.places] or ["down"] * len(seeds))] for case in cases
    ]
    sections = [
        Section(
            "map",
            "Map",
            h(
                "div",
                h("h2", "The size from which the service does not come back"),
                h("p", ABOUT, cls="lead"),
                h("p", [key_entry(one) for one in KEYS], cls="tip-keys"),
                h("div", bars, _axis(outcome), cls="tips"),
                verdicts.command_list(commands),
            ),
        ),
        Section("seeds", "By seed", h("div", h("h2", "By seed"), table(["case", *seeds], rows, figures=1))),
    ]
    facts = [outcome.trigger, f"{len(outcome.seeds)} seeds", f"{outcome.runs:,} runs on the simulator"]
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
    most = f"It moves most with {' or '.join(one.name for one in moved)}: {outcome.words(moved[0])}." if moved else ""
    reasons = [h("p", most)] if most else []
    if base.is_down:
        return verdicts.banner(
            "bad", "Down without a trigger", "Clients are not served even without the trigger.", reasons
        )
    if base.place == len(outcome.sizes):
        return verdicts.banner("ok", "It comes back", f"From every {outcome.fault} up to {outcome.sizes[-1]}.", reasons)
    if base.is_late:
        return verdicts.banner("unsure", "It comes back late", f"From {outcome.size(base.place)} on.", reasons)
    return verdicts.banner("bad", "A point of no return", f"It lies at {outcome.words(base)}.", reasons)


def _bar(outcome: Outcome, case: Tipped) -> Markup:
    """A case: its name and its point in words, and below them the sizes from the smallest to the largest."""
    sizes = len(outcome.sizes)
    first = 0 if case.is_down else case.place
    edge = f"{100 * first / sizes:.2f}%"
    parts: list[Child] = [h("rect", width=edge, height=BAR_PX, cls="back")] if first else []
    if first < sizes:
        rest = f"{100 * (1 - first / sizes):.2f}%"
        parts.append(h("rect", x=edge, width=rest, height=BAR_PX, cls="late" if case.is_late else "gone"))
    for place in case.exceptions():
        title = h("title", f"comes back from {outcome.size(place)}")
        parts.append(h("circle", title, cx=f"{100 * (place + 0.5) / sizes:.2f}%", cy=BAR_PX / 2, r=4))
    words = outcome.words(case)
    drawn = h("svg", parts, height=BAR_PX, role="img", aria_label=f"{case.name}: {words}")
    return h("div", h("div", h("span", case.name), h("strong", words)), drawn)


def _axis(outcome: Outcome) -> Markup:
    """The round sizes, where their place is."""
    sizes = len(outcome.sizes)
    marks = [
        h("text", size, x=f"{100 * place / sizes:.2f}%", y=12)
        for place, size in enumerate(outcome.sizes)
        if is_round(size)
    ]
    return h("svg", marks, height=BAR_PX, aria_hidden="true")
