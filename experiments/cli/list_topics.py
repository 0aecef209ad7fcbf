"""`splitbrain list experiments` and `list systems`: the names by topic, or one topic with its descriptions."""

from collections.abc import Mapping, Sequence

from rich.console import Console

from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import screen_width
from splitbrain.experiments.views.reference.topics import topics_of
from splitbrain.experiments.views.terminal.output import Answer, plain_table

BY_TOPIC = {"experiments": "quorums", "systems": "databases"}  # each with the topic that its last line suggests
WIDTH = 80  # if the output is not a terminal
MOST_LINES = 22  # of the overview, so that it fits on one screen
MORE = "..."


def by_topic(what: str, wanted: str | None) -> Answer:
    """All topics with their names, or the described names of one. Raises BadRequest if there is no such topic."""
    from splitbrain.experiments.views.reference import glossary  # lazy: listing runs needs none of it

    topics = topics_of(what)
    topic = None if wanted is None else _topic_named(wanted, topics, what)
    topic_of = {name: title for title, names in topics.items() for name in names}
    lines = {term.name: term.line for term in glossary.LISTS[what](None if topic is None else topics[topic])}

    def view(out: Console) -> None:
        if topic is None:
            width = min(screen_width(out.file) or WIDTH, 120)
            out.print("\n".join(_overview(topics, width)), soft_wrap=True)
            out.print(f"\nall of a topic, with descriptions: splitbrain list {what} {BY_TOPIC[what]}")
            return
        table = plain_table(what, "what it is")
        for name in topics[topic]:
            table.add_row(name, lines[name])
        out.print(table)
        out.print("\nmore on each: splitbrain explain NAME")

    rows = [{"name": name, "line": line, "topic": topic_of.get(name)} for name, line in lines.items()]
    return Answer({what: rows}, view)


def _topic_named(wanted: str, topics: Mapping[str, Sequence[str]], what: str) -> str:
    """The topic that has a word which begins like this, in any case."""
    start = wanted.lower().replace("-", " ").strip()
    matching = [topic for topic in topics if f" {start}" in f" {topic.lower()}"]
    if len(matching) != 1:
        known = ", ".join(topic.lower().replace(" ", "-") for topic in topics)
        raise BadRequest(f"{what} have no topic {wanted!r}; there are {known}")
    return matching[0]


def _overview(topics: Mapping[str, Sequence[str]], width: int) -> list[str]:
    indent = max(map(len, topics)) + 2
    for most in (3, 2, 1):
        filled = {topic: _filled(names, width - indent, most) for topic, names in topics.items()}
        if sum(map(len, filled.values())) <= MOST_LINES:
            break
    return [
        f"{'' if number else topic:<{indent}}{line}"
        for topic, lines in filled.items()
        for number, line in enumerate(lines)
    ]


def _filled(names: Sequence[str], width: int, most: int) -> list[str]:
    """As many of the names as fit in `most` lines, and dots for the others."""
    lines: list[list[str]] = [[]]
    for name in names:
        if lines[-1] and len("  ".join((*lines[-1], name))) > width:
            lines.append([])
        lines[-1].append(name)
    if len(lines) > most:
        last = lines[most - 1]
        fits = len("  ".join((*last, MORE))) <= width
        lines[most - 1 :] = [[*(last if fits else last[:-1]), MORE]]
    return ["  ".join(line) for line in lines]
