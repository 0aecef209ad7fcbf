"""The columns of losses have the names and the values of their metrics."""

from support.stores.compared_runs import stored
from support.stores.made_harms import grave

from splitbrain.experiments.compare.designs.cases import cases_by_letter
from splitbrain.experiments.compare.designs.loss_columns import loss_columns
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.losses.items import ITEMS
from splitbrain.experiments.results.store.harms import VERSION, Impact


def run(*harms, **metrics):
    return stored(metrics=metrics, impact=Impact(harms=harms, version=VERSION))


def texts(*designs):
    runs = dict(zip("abc", designs, strict=False))
    rows = [
        DesignRow(letter, letter, letter, "", runs[letter], cases, None, (), is_spared=False)
        for letter, cases in cases_by_letter(runs).items()
    ]
    return {column.name: [value.whole_text for value in column.values] for column in loss_columns(rows)}


def test_each_kind_of_loss_has_the_name_of_a_metric():
    lost = [grave("lost", item=item, count=2) for item in (*(item.name for item in ITEMS), "record")]
    doubled = [grave("doubled", item=item, count=2) for item in ("message", "event")]
    names = texts([run(*lost, *doubled, grave("lost", count=1, is_overwritten=True))]).keys()
    assert (len(names), names - METRICS.keys()) == (9, set())


def test_overwritten_writes_count_as_lost_too():
    overwriting = run(grave("lost", count=40, is_overwritten=True))
    assert texts([run(grave("lost", count=3))], [overwriting]) == {
        "writes_lost": ["3", "40"],
        "writes_overwritten": ["0", "40"],
    }


def test_lagging_copies_have_a_column_only_if_a_run_has_any():
    assert texts([run(writes_lagging=0)]) == {}
    assert texts([run(writes_lagging=7)], [run(writes_lagging=0)]) == {"writes_lagging": ["7", "0"]}
