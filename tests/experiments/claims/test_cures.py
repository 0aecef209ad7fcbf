"""Each claim's row depends on what the claim is about: without its cure the file is no longer ok."""

import pytest
import yaml
from support.command import splitbrain

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.learn.claims.judged import judge_row
from splitbrain.experiments.tools.learn.claims.runs import run
from splitbrain.experiments.tools.learn.claims.table import CLAIMS

WITHOUT = {  # claim -> its file's variant with a cure, and that variant with the cure switched off
    "C01": ("strict", {"services.db.transactions.level": "read-committed"}),
    "C02": ("serializable", {"services.db.transactions.level": "snapshot"}),
    "C03": ("raft", {}),
    "C04": ("nodes-15", {"cluster.nodes": 3}),
    "C05": ("commit-wait", {}),
    "C06": ("dvvset", {"system.dynamo.conflicts": "vv-client"}),
    "C07": ("ring", {"system.dynamo.partitioner": "modulo"}),
    "C08": ("salt", {}),
    "C09": ("idempotency-keys", {}),
    "C10": ("shared-lock", {}),
    "C11": ("central", {"services.api.api.limit": "local"}),
    "C13": ("snapshots", {f"services.{name}.ledger.snapshot_every": None for name in ("ledger", "older", "oldest")}),
    "C14": ("merge", {}),
    "C15": ("batches", {}),
    "C16": ("two-phase-commit-group", {}),
    "C18": ("whole", {"services.balancer.nodes": 1}),
    "C19": ("inside-us", {"workload.0.service": "world", "check": ["transfers-whole"]}),
    "C20": ("forwards", {}),
    "C21": ("serializable", {}),
    "C22": ("synchronous", {}),
}

WHOLE_FILES = {  # claim -> keys of its file that keep it small, and those that take away what it is about
    "C12": (
        {"repeat": 1},
        {"matrix": {"services.db.database.query": ["4ms"], "services.balances.balances.row": ["30ms"]}},
    ),
    "C17": (
        {"repeat": 3},
        {"variants": {"calm": {}, "spike": {"chaos": [{"at": "5s", "one_of": [{"name": "pause", "wait": "1ms"}]}]}}},
    ),
    "C23": ({}, {"variants": {"before": {}, "unrelated": {}, "slower": {"cluster.cpu.message": "1701us"}}}),
}


def test_each_claim_is_tested_without_its_cure():
    assert sorted({*WITHOUT, *WHOLE_FILES}) == [claim.id for claim in CLAIMS]


def with_variant(claim, changes=None):
    """The claim's file with that one variant, or a changed one in its place, and without what it says of others."""
    file = yaml.safe_load((CATALOG / f"{claim.experiment}.yaml").read_text())
    variant = WITHOUT[claim.id][0]
    changes = file["variants"][variant] if changes is None else changes
    compared = {
        name for line in file["expect"] for name in file["variants"] if f"{name}." in line and f"{variant}." in line
    }
    kept = {name: file["variants"][name] for name in file["variants"] if name in compared}
    others = set(file["variants"]) - {variant, *kept}

    def is_kept(line):
        return not any(f"{name}:" in line or f"{name}." in line or f"{name}," in line for name in others)

    claims = [one for one in file.get("claim", []) if is_kept(one.get("metric", "") + one.get("shown_by", ""))]
    return file | {
        "variants": {**kept, variant: changes},
        "expect": [line for line in file["expect"] if is_kept(line)],
        "claim": claims,
        "repeat": min(file.get("repeat", 1), 3),
    }


@pytest.mark.slow
@pytest.mark.parametrize("claim", [claim for claim in CLAIMS if claim.id in WITHOUT], ids=lambda claim: claim.id)
def test_a_file_is_ok_with_its_cure_and_not_without(claim, tmp_path):
    for code, changes in ((0, None), (1, WITHOUT[claim.id][1])):
        file = tmp_path / "changed.yaml"
        file.write_text(yaml.safe_dump(with_variant(claim, changes), sort_keys=False))
        assert splitbrain("run", file, "--json", store=tmp_path / "runs").code == code


@pytest.mark.slow
@pytest.mark.parametrize("claim", [claim for claim in CLAIMS if claim.id in WHOLE_FILES], ids=lambda claim: claim.id)
def test_a_row_over_all_runs_is_ok_with_its_cause_and_not_without(claim, tmp_path):
    small, without = WHOLE_FILES[claim.id]
    file = yaml.safe_load((CATALOG / f"{claim.experiment}.yaml").read_text()) | small
    for is_ok, changes in ((True, {}), (False, without)):
        (tmp_path / "changed.yaml").write_text(yaml.safe_dump(file | changes, sort_keys=False))
        runs = run(
            plans_of(str(tmp_path / "changed.yaml"), tmp_path, Changes()).plans, tmp_path / "runs", lambda *_: None
        )
        (first, *_) = judge_row(claim, {"sim": [runs]}).statements["sim"]
        assert first.as_declared == is_ok
