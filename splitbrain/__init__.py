"""Run experiments from Python, compare them, search them for violations, and check histories.

    import splitbrain
    runs = splitbrain.run("leader-election", seed=7)
    assert runs.ok, runs.verdicts()
    runs.history().aggregate("function, outcome, count(*)").show()

`run` also takes an experiment as a mapping, with the same keys as a file:

    splitbrain.run({"name": "t", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "5s"})

Each name is imported on first use, so that `import splitbrain` is fast.
"""

import gc
import os
from typing import TYPE_CHECKING

if "SPLITBRAIN_SENT_SOURCES" in os.environ:  # on a worker of a cluster, before any other module is imported
    from splitbrain.installed_package import choose_package

    __path__[0] = choose_package(__path__[0], os.environ.pop("SPLITBRAIN_SENT_SOURCES"))

from splitbrain.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from splitbrain import checks, faults, nodes, servers
    from splitbrain.chaos.fault import NotInjected
    from splitbrain.checking import Checked, check
    from splitbrain.cluster.failures import FabricError
    from splitbrain.cluster.sim.node_state import NodeState
    from splitbrain.cluster.sim.pending import Emitted, Pending, StepResult
    from splitbrain.comparing import Comparison, Gate, compare
    from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
    from splitbrain.experiments.measure.checkers.verdict import Verdict
    from splitbrain.experiments.measure.recording.partial import NotRecorded
    from splitbrain.experiments.measure.recording.recording import Recording
    from splitbrain.experiments.results.judge.claims import JudgedClaim
    from splitbrain.experiments.results.judge.judge import Judged
    from splitbrain.experiments.results.store.errors import DamagedRun, StoreError
    from splitbrain.experiments.results.store.folder import StoredRun
    from splitbrain.experiments.results.store.summary import Expected, GroupExpected
    from splitbrain.experiments.text.bad_request import BadRequest
    from splitbrain.experiments.tools.search.hunt.findings import Finding
    from splitbrain.experiments.tools.search.hunt.hunting import HuntResult
    from splitbrain.experiments.tools.testing.fixture import PytestFixture
    from splitbrain.experiments.views.notebook.plots import Plot
    from splitbrain.injected import InjectedFault, SentRequest
    from splitbrain.library import hunt, load_run, load_runs, run
    from splitbrain.results import Harm, Run, Runs
    from splitbrain.simulation import Simulation, simulate
else:
    __getattr__, __dir__ = lazy_exports(__name__)

# fmt: off
__all__ = [  # noqa: RUF022 - by topic; the comments are the headings of the reference
    # Functions
    "run", "compare", "hunt", "check", "simulate", "load_run", "load_runs", "main",
    # Results
    "Runs", "Run", "Harm", "StoredRun", "Recording", "Expected", "GroupExpected", "JudgedClaim", "Plot",
    "Comparison",
    "Gate",
    "Checked", "Judged", "Verdict",
    "HuntResult", "Finding",
    # Simulations
    "Simulation", "Pending", "StepResult", "Emitted", "NodeState", "InjectedFault", "SentRequest",
    # Tests
    "PytestFixture",
    # Errors
    "InvalidFile", "Problem", "BadRequest", "StoreError", "DamagedRun", "FabricError", "NotRecorded", "NotInjected",
    # Modules
    "nodes", "faults", "checks", "servers",
]
# fmt: on


def main() -> None:
    """Run the `splitbrain` command. Unlike the other functions it takes over the process, and ends it."""
    gc.set_threshold(0)  # imports leave nothing to collect; the command then sets its own threshold
    from splitbrain.experiments.cli import main as command

    command()
