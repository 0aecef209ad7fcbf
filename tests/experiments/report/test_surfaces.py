"""A metric over a matrix of two settings: its table, and the line where it passes a text's figure."""

from pathlib import Path

import pytest

import splitbrain
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.overview.surfaces import surfaces
from splitbrain.experiments.views.report.surfaces import drawn

QUERY, WORKERS = "services.db.database.query", "services.db.database.workers"


def ran(store: Path, **more: object) -> list[StoredRun]:
    document = {
        "name": "queries",
        "services": {"db": {"database": {}}},
        "workload": {"register": {"clients": 2, "rate": "50/s", "mix": {"read": "100%"}}},
        "duration": "1s",
        "repeat": 2,
        "matrix": {QUERY: ["1ms", "20ms"], WORKERS: [5, 10]},
        "claim": [
            {
                "id": "C0",
                "says": "5 ms",
                "metric": "latency_p50_ms",
                "figure": "5ms",
                "verdict": "disagrees",
                "because": "-",
            }
        ],
    }
    return [run.stored for run in splitbrain.run(document | more, store=store).runs]


@pytest.mark.costly
def test_a_surface_has_a_cell_for_each_place_and_knows_who_reaches_the_figure(tmp_path: Path) -> None:
    (surface,) = surfaces([(run.plan, run.summary) for run in ran(tmp_path)])
    assert (surface.metric, surface.axes, surface.figures) == ("latency_p50_ms", (QUERY, WORKERS), (5.0,))
    assert (surface.values(0), surface.values(1)) == (["1ms", "20ms"], ["5", "10"])
    assert {place: surface.passed(place) for place in surface.cells} == {
        ("1ms", "5"): 0,
        ("1ms", "10"): 0,
        ("20ms", "5"): 1,
        ("20ms", "10"): 1,
    }
    assert all(len(values) == 2 for values in surface.cells.values())
    page = drawn(surface)
    assert (page.count("edge-above"), page.count("edge-before")) == (2, 0)
    assert "passes 5 ms" in page


@pytest.mark.costly
def test_a_matrix_of_one_setting_has_none(tmp_path: Path) -> None:
    assert not list(surfaces([(run.plan, run.summary) for run in ran(tmp_path, matrix={QUERY: ["1ms", "20ms"]})]))
