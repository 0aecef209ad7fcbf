"""All ways to ask for the runs that are not ok give one answer, which includes the unfinished runs."""

import re

import pytest
from support.command import splitbrain
from support.stores.made_store import make_run


@pytest.mark.costly
def test_the_menu_the_conditions_and_the_option_agree(client_of, tmp_path):
    make_run(tmp_path, 0)
    make_run(tmp_path, 1, ok=False)
    make_run(tmp_path, 2, ok=False, interrupted=True)
    make_run(tmp_path, 3, ok=False, failed="no ray")
    make_run(tmp_path, 4, ended=False)
    not_ok = {f"{number:08x}" for number in range(1, 5)}
    conditions = ("NOT ok", "not ok", "-ok", 'result:"not ok"', "-result:ok")

    for query in ({"result": "not ok"}, *({"q": condition} for condition in conditions)):
        page = client_of(tmp_path).get("/", query_string={"by": "run", **query}).text
        assert set(re.findall(r'id="open-(.*?)"', page)) == not_ok, query
    for option in ("--not-ok", *(f"--where={condition}" for condition in conditions)):
        listed = splitbrain("list", option, "--json", store=tmp_path).document["runs"]
        assert {row["run"] for row in listed} == not_ok, option
