"""The HTML page of a search for breaking points: their table, and one bar per design across the trigger's sizes."""

from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.capacity.tip.bars import COLOURS, size_axis, size_bar
from splitbrain.experiments.tools.capacity.tip.limits.outcome import COLUMNS, MEANINGS, Limit, Limits
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.charts import Key, key_entry
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Page, Section
from splitbrain.experiments.views.report.words import table

KEYS = (
    *(Key("box", COLOURS[sign], meaning) for sign, meaning in MEANINGS.items()),
    Key("point", "--ink", "holds, although it fails at a milder size"),
)
ABOUT = (
    "A design holds at a size if its runs meet all expectations and pass all checks. Both sizes in its row ran in "
    "full with every seed. Sizes whose result is unknown are skipped."
)


def limits_page(found: Limits, commands: dict[str, str]) -> Page:
    """The whole page."""
    rows: list[list[Child]] = [list(limit.row()) for limit in found.limits]
    of_table = h(
        "div",
        h("h2", "Where each design breaks"),
        h("p", ABOUT, cls="lead"),
        table(list(COLUMNS), rows),
        [h("p", remark) for remark in found.remarks()],
    )
    about_map = f"Each bar goes from {found.sizes[0]} to {found.sizes[-1]}. Sizes that were not tried are blank."
    of_map = h(
        "div",
        h("h2", "The sizes that were tried"),
        h("p", about_map, cls="lead"),
        h("p", [key_entry(key) for key in KEYS], cls="tip-keys"),
        h("div", [_bar(limit) for limit in found.limits], size_axis(found.sizes), cls="tips"),
        verdicts.command_list(commands),
    )
    facts = [f"seeds: {len(found.seeds)}", f"{counted(found.runs, 'run')} on the simulator"]
    head = h(
        "header",
        h("div", [h("span", fact) for fact in facts], cls="eyebrow"),
        h("h1", found.experiment, h("span", f" by {found.trigger}", cls="variant")),
        cls="head",
    )
    sections = [Section("limits", "Breaking points", of_table), Section("map", "Map", of_map)]
    return Page(title=f"Breaking points of {found.experiment}", head=head, sections=sections, data={})


def _bar(limit: Limit) -> Markup:
    dots = {index: f"holds again at {limit.sizes[index]}" for index in limit.exceptions()}
    return size_bar(limit.sizes, limit.signs(), MEANINGS, name=limit.design, words=limit.words(), dots=dots)
