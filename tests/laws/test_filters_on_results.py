"""No filter on results turns a failed gate or a rejected design into a pass, in the command or in Python.

The oracle is the same command without the filter, and plain Python on the made-up availabilities.
"""

from itertools import count, product
from random import Random

import pytest
from msgspec.structs import replace
from support.command import refused, splitbrain
from support.search import sized
from support.stores.made_store import PLAIN, make_run

from splitbrain import compare, load_runs
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store.filters import RunFilter, without_results
from splitbrain.experiments.results.store.marks import tag
from splitbrain.experiments.text.bad_request import BadRequest

GOOD, BAD = [1.0, 1.0, 1.0], [0.5, 0.5, 0.5]
ONE_BAD_SEED = [1.0, 0.5, 1.0]
GATE = ("--fail-on", "worse", "--metric", "availability")
NAMES = [
    [],
    ["made-up"],
    ["main", "made-up"],
    ["made-up~1", "made-up"],
    ["made-up", "--baseline", "main"],
    ["main", "made-up", "--group-by", "cluster.fsync"],
]
CONDITIONS = [
    "availability >= 90%",
    "availability > 0.9",
    "NOT availability < 90%",
    "-availability<90%",
    "round(availability, 1) = 1",
    "ok",
    "result:ok",
    '-"not ok"',
    "linearizable=passed",
    "-linearizable=failed",
    "seed > 0 AND (ok OR seed = 9)",
    "made-up linearizable is valid",
    "digest LIKE 'good%'",
    "run IN (SELECT run FROM runs WHERE ok)",
]
FILTERS = [{"ok": True}, *({"where": condition} for condition in CONDITIONS)]


def make_store(store, groups):
    """Each group has a disk of its own, and the availabilities of each variant's seeds. The first is tagged `main`."""
    numbers = count(1)
    for fsync_ms, variants in enumerate(groups, 1):
        for variant, availabilities in variants.items():
            for seed, availability in enumerate(availabilities, 1):
                number, is_good = next(numbers), availability >= 0.9
                folder = make_run(
                    store,
                    number,
                    seed=seed,
                    group=f"g{fsync_ms:08}",
                    variant=variant,
                    cluster=replace(PLAIN.cluster, fsync_ns=fsync_ms * 1_000_000),
                    expect=("availability >= 90%",),
                    metrics={"availability": availability},
                    verdicts={"linearizable": Verdict(valid=is_good, checked=1)},
                    digest=f"{'good' if is_good else 'bad'}{number}",
                    ok=is_good,
                )
                if fsync_ms == 1:
                    tag(folder, add=("main",))
    return store


def drawn_groups(rng):
    variants = rng.choice([[None], ["a", "b"]])
    return [{name: rng.choice([GOOD, GOOD, BAD, ONE_BAD_SEED]) for name in variants} for _ in range(rng.randint(2, 3))]


def options_of(filters):
    return ["--ok"] if "ok" in filters else [f"--where={filters['where']}"]


def accepted_in(document):
    return [design for design in (document.get("decision") or {}).get("designs", []) if design["meets"]]


def assert_whole_designs(document, groups):
    """A decision accepts no design of which a seed is bad. Each design has three runs, with consecutive numbers."""
    designs = [availabilities for variants in groups for availabilities in variants.values()]
    shown = {(int(run, 16) - 1) // 3 for side in document.get("sides", []) for run in side["runs"]}
    assert len(accepted_in(document)) <= sum(designs[index] == GOOD for index in shown)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(sized(12, search=200)))
def test_no_filter_on_results_passes_a_gate_or_a_design(tmp_path, seed):
    rng = Random(seed)
    groups = drawn_groups(rng)
    store = make_store(tmp_path, groups)
    names = rng.choice(NAMES)
    unfiltered = splitbrain("compare", *names, *GATE, store=store)
    for filters in rng.sample(FILTERS, 2):
        gated = splitbrain("compare", *names, *GATE, *options_of(filters), store=store)
        assert gated.code == 2 or gated == unfiltered, (names, filters)
        decided = splitbrain("compare", *names, "--metric", "availability", "--json", *options_of(filters), store=store)
        assert_whole_designs(decided.document, groups)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(sized(8, search=200)))
def test_nor_does_one_in_python(tmp_path, seed):
    rng = Random(seed)
    groups = drawn_groups(rng)
    store, name = make_store(tmp_path, groups), rng.choice(["made-up", "@last-group"])

    def compared(filters, **options):
        return compare(
            "main", load_runs(name, store=store, **filters), metrics=["availability"], store=store, **options
        )

    unfiltered = compared({}, fail_on="worse").gate
    for filters, fail_on in product(rng.sample(FILTERS, 2), ("worse", None)):
        try:
            comparison = compared(filters, fail_on=fail_on)
        except BadRequest:
            continue
        assert not fail_on or comparison.gate.ok == unfiltered.ok
        assert_whole_designs(comparison.to_json(), groups)


@pytest.fixture(scope="module")
def regressed(tmp_path_factory):
    return make_store(tmp_path_factory.mktemp("runs"), [{"a": GOOD, "b": GOOD}, {"a": GOOD, "b": BAD}])


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("filters", FILTERS, ids=str)
def test_a_gate_refuses_each_filter_that_drops_a_run_and_takes_it_otherwise(regressed, filters):
    gate = ("compare", "main", "made-up", *GATE, *options_of(filters))
    assert "leaves out 3 runs" in refused(splitbrain(*gate, store=regressed))
    assert splitbrain(*gate, "--variant", "a", store=regressed).code == 0


@pytest.mark.parametrize(("condition", "code"), [("variant:a", 0), ("variant:a availability>9%", 0), ("variant=b", 1)])
def test_variants_and_settings_choose_what_a_gate_judges(regressed, condition, code):
    assert splitbrain("compare", "main", "made-up", *GATE, "--where", condition, store=regressed).code == code


@pytest.mark.parametrize(
    ("condition", "rest"),
    [
        ("fsync=1ms ok", "(cluster.fsync = 1ms)"),
        ("(seed BETWEEN 1 AND 2 AND NOT ok) AND tag:failed -- why", "(seed BETWEEN 1 AND 2) AND (tag:failed)"),
        ("seed = 1 OR state = 'complete'", None),
        ("NOT (seed = 1 AND availability < 9%)", None),
        ("variant:a OR nodes>=3", "variant:a OR nodes>=3"),
    ],
)
def test_what_a_condition_requires_whatever_the_results(regressed, condition, rest):
    filters = RunFilter(experiment="made-up", ok=True, state="complete", where=condition)
    assert without_results(regressed, filters) == RunFilter(experiment="made-up", where=rest)


def test_no_gate_and_no_decision_judges_a_run_against_itself(tmp_path):
    store = make_store(tmp_path, [{None: GOOD}])
    assert "runs in common" in refused(splitbrain("compare", "main", "made-up", *GATE, store=store))
    assert not accepted_in(compare("main", "made-up", metrics=["availability"], store=store).to_json())
    with pytest.raises(BadRequest, match="runs in common"):
        compare("main", "made-up", metrics=["availability"], fail_on="worse", store=store)


def test_a_design_that_is_split_from_its_side_keeps_the_count_of_its_lost_runs(tmp_path):
    store = make_store(tmp_path, [{None: GOOD}, {"a": GOOD, "b": ONE_BAD_SEED}])
    arguments = ("compare", "main", "made-up", "--metric", "availability", "--json")
    assert len(accepted_in(splitbrain(*arguments, store=store).document)) == 2
    document = splitbrain(*arguments, "--ok", store=store).document
    assert ([side["filtered_out"] for side in document["sides"]], accepted_in(document)) == ([0, 0, 1], [])


def test_older_runs_of_a_tag_do_not_replace_those_that_a_filter_drops(tmp_path):
    store = make_store(tmp_path, [{None: GOOD}, {None: GOOD}, {None: BAD}])
    splitbrain("tag", "made-up~1", "new", store=store)
    splitbrain("tag", "@last-group", "new", store=store)
    assert "none of the runs of new" in refused(splitbrain("compare", "main", "new", "--ok", store=store))
