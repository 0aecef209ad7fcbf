"""nginx, gunicorn, a worker and PostgreSQL together, with no client in Python."""

from pathlib import Path

import pytest
from support.command import splitbrain as command
from support.real_servers import needs
from support.stores.listing import runs

import splitbrain

pytestmark = [pytest.mark.slow, needs("virtual-servers", "postgres", "nginx")]

SHOP = Path(__file__).parent / "stack" / "shop.yaml"


def test_only_a_proxy_that_repeats_posts_stores_an_order_twice(tmp_path):
    default, retrying = splitbrain.run(SHOP, store=tmp_path).runs
    assert default.ok
    assert "failed: HTTP 504" in {one.error for one in default.recording().history}
    assert "mailed" in (default.stored.path / "logs" / "mailer1.log").read_text()
    assert not retrying.ok
    reads = [one.result for one in retrying.recording().history if one.function == "read" and one.outcome == "ok"]
    assert len(reads[-1]) > len(set(reads[-1]))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("scenario", ["pause@app.app1", "link-cut@app.one/db"])
def test_the_common_scenarios_find_that_without_a_schedule(scenario, tmp_path):
    command("run", SHOP, "--set", "chaos=[]", "--set", "scenarios=common", "--scenario", scenario, store=tmp_path)
    verdicts = {run.plan.variant: run.summary.verdicts["set"].valid for run in runs(tmp_path)}
    assert verdicts == {"default": True, "retries-posts": False}
