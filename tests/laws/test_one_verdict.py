"""`run`, `show`, `compare`, the page and the gate never disagree, and swapping the sides swaps gains and losses."""

import html
import json
import random
import re

import pytest
from support.command import SMALL, splitbrain, write
from support.search import sized

from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.builder import compare_sides
from splitbrain.experiments.compare.designs.of_group import compare_designs
from splitbrain.experiments.compare.sides import pairing as sides
from splitbrain.experiments.compare.sides.pairing import by_design
from splitbrain.experiments.results.opening import find_runs

pytestmark = pytest.mark.slow

DESIGNS = (
    {"system": "raft"},
    {"system": {"raft": {"election_timeout": "700ms..900ms"}}},
    {"system": "raft", "cluster.fsync": "20ms"},
    {"system": {"dynamo": {"r": 1, "w": 1}}},
    {"system": {"dynamo": {"r": 1, "w": 3}}},
    {"system": {"dynamo": {"r": 3, "w": 1}}},
)


def drawn(seed):
    """A file with two designs, which may be equal. Odd seeds have scenarios."""
    draw = random.Random(seed)
    steps = [{"at": "2s", "for": "2s", draw.choice(["crash", "pause"]): {"nodes": draw.choice(["n1", "n2", "n3"])}}]
    return {
        "name": "drawn",
        "seed": draw.randrange(1000),
        "repeat": draw.choice([1, 3]),
        "duration": "6s",
        "warm_up": "1s",
        "cluster": {"nodes": 3},
        "workload": {"register": {"rate": "40/s", "timeout": "300ms"}},
        "check": draw.choice([[], ["linearizable"]]),
        "variants": {"old": draw.choice(DESIGNS), "new": draw.choice(DESIGNS)},
    } | ({"scenarios": {"calm": [], "fault": steps}} if seed % 2 else {"chaos": steps})


@pytest.mark.parametrize("seed", range(sized(4, search=24)))
def test_all_views_have_one_verdict_which_swapping_mirrors(seed, tmp_path):
    def command(*args):
        return splitbrain(*args, store=tmp_path / "runs")

    file, page = write(tmp_path, json.dumps(drawn(seed))), tmp_path / "page.html"
    screen, document = command("run", file, "--jobs", 1).out, command("run", file, "--jobs", 1, "--json").document
    group, sentences = document["group"], document["verdict"]["sentences"]
    gated = command("compare", group, "--fail-on", "worse")
    command("report", group, "-o", page)
    views = [screen, gated.out, command("show", group).out, html.unescape(re.sub("<[^>]*>", "", page.read_text()))]
    views += [command("show", group, "--markdown").out.replace("\\", "")] if seed % 2 else []
    assert sentences
    assert document["verdict"]["outcomes"] == command("compare", group, "--json").document["outcomes"]
    for view in views:
        assert [text for text in sentences if "".join(text.split()) not in "".join(view.split())] == []

    runs = find_runs(tmp_path / "runs", group)
    (verdict,), (swapped,) = verdicts_of(compare_designs(runs)), verdicts_of(compare_sides(by_design(runs)[::-1]))
    assert (gated.code == 1) == (bool(verdict.losses) or verdict.lacks_evidence)
    assert (subjects(swapped.gains), subjects(swapped.losses)) == (subjects(verdict.losses), subjects(verdict.gains))
    for side in (verdict, swapped):
        assert side.outcome != "better" or all(finding.word != "worse" for finding in side.findings)


def subjects(findings):
    return sorted((finding.name, finding.point) for finding in findings)


def numbers(text):
    return set(re.findall(r"(?<![\w.-])\d+(?:[,.]\d+)*", text))


@pytest.mark.parametrize("seed", range(2, sized(10, search=60)))
def test_a_sentence_and_a_gate_quote_only_figures_that_stand_above_them_and_differ(seed, tmp_path):
    def command(*args):
        return splitbrain(*args, store=tmp_path / "runs").out

    file = write(tmp_path, json.dumps(drawn(seed)))
    for screen in (command("run", file, "--jobs", 1), command("compare", "--fail-on", "change")):
        above, *ending = re.split(r"\n(?=In this run|new (?:is|may|differs) |No diff|These runs|old and new)", screen)
        said = " ".join(
            re.sub(r"(?s)(One seed|why:|result:|more:|more seeds:).*?(?=gate|$)", "", " ".join(ending)).split()
        )
        assert ending
        assert numbers(re.sub(r"\(\S+ to \S+ s\)|the same \d+ seeds", "", said)) <= numbers(above) | {"0"}, screen
        assert not re.search(r"(?<![\d.])([\d.]+ m?s), not \1|late or never|but perhaps", said)


def test_a_group_that_cannot_be_compared_is_still_ok(tmp_path, monkeypatch):
    monkeypatch.setattr(sides, "MOST_SIDES", 2)
    variants = {f"v{number}": {} for number in range(3)}
    file = write(tmp_path, f"{SMALL}\nvariants: {json.dumps(variants)}\n")
    said = splitbrain("run", file, "--jobs", 1, "--json", store=tmp_path / "runs")
    assert said.code == 0
    assert said.document["verdict"]["sentences"] == ["No verdict: 3 designs are too many; 2 are allowed."]
