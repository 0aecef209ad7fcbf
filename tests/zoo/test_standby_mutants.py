"""Wrong databases with standbys: each is caught in storms that the right code goes through without a complaint."""

import pytest
from support.stores.standbys import file_of

import splitbrain
from splitbrain.chaos.zoo import MUTANTS

pytestmark = pytest.mark.costly

PATIENCE = 12  # storms
BESIDE = 4
WRITES = {"register": {"clients": 60, "rate": "150/s", "timeout": "300ms", "mix": {"write": "100%"}}}
OTHER_FILES = {
    "takes-back-one-by-one": {
        "confirm": "all",
        "cluster": {"inside_region": "40ms"},
        "workload": WRITES,
        "chaos": [
            {"at": "500ms", "partition": {"isolate": "primary of db"}, "for": "2500ms"},
            {"at": "2s", "crash": {"nodes": "primary of db"}, "for": "50ms"},
        ],
        "check": [{"liveness": {"of": "db", "within": "1s"}}],
    },
    "counts-the-deaf": {
        "chaos": [{"at": "1s", "partition": {"between": ["primary of db", "monitor"], "direction": "in"}}],
        "check": [{"liveness": {"of": "db", "within": "2s"}}],
    },
    "reads-too-soon": {
        "cluster": {"inside_region": "20ms"},
        "duration": "2s",
        "chaos": [{"every": "400ms", "restart": {"nodes": "primary of db", "down": "1ms"}, "allow_empty": True}],
    },
    "trusts-empty-server": {
        "confirm": "all",
        "duration": "2s",
        "chaos": [{"at": "1s", "wipe": {"nodes": "primary of db"}, "for": "20ms"}],
    },
    "blames-the-others": {
        "confirm": "none",
        "chaos": [
            {"at": "300ms", "partition": {"between": ["db1", "db3"]}, "for": "2s"},
            {"at": "1s", "crash": {"nodes": "db3"}, "for": "500ms", "max_affected": "all"},
            {"at": "1s", "crash": {"nodes": ["db1", "db2"]}, "for": "650ms", "max_affected": "all"},
        ],
        "duration": "2500ms",
        "check": ["linearizable"],
    },
}
"""Of those that a storm of crashes and cuts does not show."""

CASES = [("db", mutant) for mutant in MUTANTS["log-shipping"]] + [("monitor", mutant) for mutant in MUTANTS["monitor"]]


def accused(store, seed, **file):
    """The judges that find it wrong."""
    (run,) = splitbrain.run(file_of(**file), seed=seed, store=store).runs
    return [name for name, verdict in run.verdicts.items() if verdict.valid is not True]


@pytest.mark.parametrize(("service", "mutant"), CASES)
@pytest.mark.sampled(every=4)
def test_a_mutant_is_caught(service, mutant, tmp_path):
    file = OTHER_FILES.get(mutant, {})
    assert any(accused(tmp_path, seed, **file, **{service: mutant}) for seed in range(PATIENCE))


@pytest.mark.parametrize("confirm", ["majority", "all"])
@pytest.mark.sampled(every=2)
def test_the_right_code_is_never_accused(confirm, tmp_path):
    for seed in range(BESIDE):
        assert accused(tmp_path, seed, confirm=confirm) == [], f"seed {seed}"


@pytest.mark.parametrize("mutant", OTHER_FILES)
@pytest.mark.sampled(every=3)
def test_nor_is_it_where_others_fail(mutant, tmp_path):
    for seed in range(2):
        assert accused(tmp_path, seed, **OTHER_FILES[mutant]) == [], f"seed {seed}"
