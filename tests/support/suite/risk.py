"""The test files that CI runs whole: those of the core, of the releases, and of what has changed.

Paths are relative to the checkout. Patterns are relative to `tests`, and their `*` matches no slash.
"""

import re
import subprocess
from pathlib import PurePosixPath

CORE = (
    "actors/dynamo/*",
    "actors/raft/*",
    "actors/versions/*",
    "chaos/*",
    "conformance/test_barrier.py",
    "conformance/test_dynamo.py",
    "conformance/test_faults.py",
    "conformance/test_raft_parts.py",
    "determinism/test_crash_points.py",
    "determinism/test_fast_loop.py",
    "determinism/test_quick.py",
    "determinism/test_quick_in_hunts.py",
    "determinism/test_quick_invariants.py",
    "determinism/test_same_digests.py",
    "experiments/hunt/test_dynamo_orders.py",
    "experiments/run/test_final_phase.py",
    "experiments/test_published_raft.py",
    "laws/test_drawn_settings.py",
    "laws/test_dynamo_*",
    "laws/test_raft_*",
    "released/test_stored.py",
    "zoo/test_dynamo_mutants.py",
    "zoo/test_hunted.py",
    "zoo/test_member_mutants.py",
    "zoo/test_move_mutants.py",
    "zoo/test_mutants.py",
    "zoo/test_raft_mutants.py",
)
ALWAYS = (*CORE, "released/*", "laws/test_no_pass_beside_harm.py")
LAYERS = re.compile(r"^experiments/(tools/(capacity|debug|learn|search)|define|measure|results|text|tools|views)/")
"""The folders that `tests/experiments` leaves out of its paths."""
ELSEWHERE = {
    "Makefile": ["installed/test_make.py"],
    "README.md": ["documents/*"],
    "actors/programs": ["programs/*"],
    "actors/protocols/multi_raft": ["actors/multi_raft/*"],
    "actors/real": ["servers/*"],
    "benchmarks": ["test_benchmarks.py"],
    "chaos/zoo": ["zoo/*"],
    "cluster/engine": ["conformance/*", "determinism/*"],
    "cluster/processes": ["cluster/stepper/*", "programs/*", "servers/*"],
    "cluster/ray_fabric": ["cluster/live/*", "conformance/*", "hosts/*"],
    "cluster/sim": ["conformance/*", "determinism/*", "simulation/*"],
    "constraints.txt": ["installed/*"],
    "docs": ["documents/*"],
    "experiments/catalog": ["cli/test_catalogue.py", "experiments/claims/*"],
    "experiments/cli": ["cli/*"],
    "experiments/define/examples": ["cli/test_first_use.py", "cli/test_new_actor.py", "programs/*"],
    "experiments/define/products": ["experiments/spec/test_products.py"],
    "experiments/measure/checkers": ["experiments/checkers/both_sides/*"],
    "experiments/measure/metrics": ["experiments/metrics/truth/*"],
    "experiments/measure/users": ["laws/test_table_laws.py", "laws/test_timeout_laws.py"],
    "experiments/measure/workloads": ["controls/*"],
    "experiments/results/anomalies": ["experiments/report/*"],
    "experiments/results/harms": ["laws/test_harm_*"],
    "experiments/results/meters": ["experiments/exporters/*"],
    "experiments/results/overview": ["cli/test_one_screen.py", "laws/test_grids_fit.py", "laws/test_screen.py"],
    "experiments/results/store": ["upgrades/*"],
    "experiments/results/survival": ["experiments/spec/test_*_scenarios.py", "laws/test_scenario_table.py"],
    "experiments/results/survival/rows.py": ["experiments/harms/*", "laws/test_harm_*"],
    "experiments/run/archive.py": ["experiments/store/*", "upgrades/*"],
    "experiments/run/streaming_checkers.py": ["experiments/judge/*"],
    "experiments/tools/capacity/size": ["cli/test_size.py"],
    "experiments/tools/capacity/tip": ["cli/test_tip.py"],
    "experiments/tools/debug/advice": ["cli/test_why_advice.py"],
    "experiments/tools/maelstrom": ["programs/test_maelstrom_*"],
    "experiments/tools/search/hunt/hunt_problems.py": ["cli/*"],
    "experiments/tools/ui": ["ui/*"],
    "experiments/views/report": ["laws/test_*_agree.py"],
    "experiments/views/report/waits.py": ["experiments/users/*", "laws/test_table_laws.py"],
    "experiments/views/terminal": ["cli/*"],
    "pytest_splitbrain.py": ["experiments/testing/*"],
    "setup.cfg": ["installed/*"],
    "setup.py": ["installed/*"],
    "splitbrain": ["api/*"],
    "tests/support/laws": ["laws/*"],
    "tests/support/suite": ["test_suite.py"],
}
"""A source file or folder -> its tests outside the folder that mirrors it."""


def matches(file, patterns):
    return any(PurePosixPath(file).match(f"tests/{pattern}") for pattern in patterns)


def changed_files(root, base):
    """The files that differ from the commit `base`, committed or not. None if git is missing or lacks that commit."""
    listings = [
        ["git", "diff", "--name-only", "--no-renames", "--relative", "-z", base, "--"],
        ["git", "ls-files", "--others", "--exclude-standard", "-z"],
    ]
    try:
        outputs = [subprocess.check_output(words, cwd=root, text=True, stderr=subprocess.DEVNULL) for words in listings]
    except (OSError, subprocess.CalledProcessError):
        return None
    return "".join(outputs).split("\0")[:-1]


def patterns_for(root, changed_file):
    """A changed test file itself; for any other file, the nearest folder that mirrors it and its rows of ELSEWHERE."""
    path = PurePosixPath(changed_file)
    mirrored = PurePosixPath(LAYERS.sub("experiments/", changed_file).removeprefix("tests/"))
    if path != mirrored and path.match("test_*.py"):
        return [str(mirrored)]
    mirrors = [f"{folder}/*" for folder in mirrored.parents[:-1] if any((root / "tests" / folder).glob("test_*.py"))]
    return mirrors[:1] + [pattern for source in (path, *path.parents) for pattern in ELSEWHERE.get(str(source), ())]
