"""The checks and values that catch the controls accuse no right program."""

import pytest
from support import store_runs, workload_runs
from support.histories.final_reads import of_transactions
from support.toolchains import needs_stepper

from splitbrain.experiments.measure.checkers import CHECKERS

pytestmark = pytest.mark.costly

WRITES = [(0, "w", 1), (1, "w", 2), (2, "w", 3)]


@pytest.mark.parametrize(
    ("steps", "finals", "isolated"),
    [
        (WRITES, [3, 3, 3], []),
        (WRITES, [2, 3, 1], []),
        (WRITES, [1, 2, 3], ["n0", "n1", "n2"]),
        (WRITES, [2, 1, 3], ["n2"]),
        ([*WRITES, (2, "r", 1)], [2, 1, 3], []),
        (WRITES[:1], [1, None, None], ["n1", "n2"]),
    ],
)
def test_servers_must_replicate_but_need_not_agree(steps, finals, isolated):
    verdict = CHECKERS["replicated"](of_transactions(steps, finals))
    assert verdict.valid is (not isolated)
    assert [node for violation in verdict.violations for node in violation.nodes] == isolated


@needs_stepper
def test_writes_that_a_partition_lost_leave_a_program_replicated(tmp_path):
    cut = [{"at": "0s", "partition": {"isolate": "n0"}, "for": "500ms"}]
    done = store_runs.run("txn-rw-register", "gossip", tmp_path, nodes=2, chaos=cut, check=["replicated"])
    assert store_runs.reasons(done) == {}


@needs_stepper
def test_a_crash_excuses_a_missing_echo(tmp_path):
    done = workload_runs.run(
        "echo", "none", tmp_path, chaos=[{"at": "100ms", "crash": {"nodes": "n1"}, "for": "500ms"}]
    )
    assert "timed-out" in {operation.error for operation in done.recording().history}
    assert done.verdicts["servers-up"].valid is True


@needs_stepper
def test_the_clients_of_two_regions_write_each_value_once_to_a_key(tmp_path):
    done = store_runs.run("lin-kv", "", tmp_path, cluster={"regions": {"us-east-1": 1, "eu-west-1": 1}})
    changes = [operation for operation in done.recording().history if operation.function != "read"]
    written = [(change.key, change.value[1] if change.function == "cas" else change.value) for change in changes]
    assert len({value for _, value in written}) < len(set(written)) == len(written)
