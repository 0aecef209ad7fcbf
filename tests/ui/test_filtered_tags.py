"""In the UI too, a tag is resolved before a filter on results applies."""

import re

import pytest
from support.command import splitbrain

from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.marks import tag


@pytest.mark.costly
def test_a_tag_names_the_designs_that_a_filter_took_from_it(client_of, swept):
    for entry in entries(swept):
        tag(swept / entry.folder, add=("slow" if entry.matrix["cluster.fsync"] == "4ms" else "fast",))
    condition = "linearizable is valid"
    page = client_of(swept).get("/compare", query_string={"q": condition, "sides": "tag"}).text
    sides = splitbrain("compare", "fast", "slow", "--where", condition, "--json", store=swept).document["sides"]
    assert set(re.findall(r"/run\?id=(\w+)", page)) == {run for side in sides for run in side["runs"]}
    assert "2 runs of other designs, by the filters" in page
