"""`splitbrain maelstrom` with the nodes that the tests have."""

import shlex
import sys

from support.command import ROOT, splitbrain


def maelstrom(line, node="challenge_node.py", *arguments):
    """Call a command line in this process and in the current folder, with a node and its arguments."""
    (path,) = (ROOT / "tests").glob(f"*/{node}")
    return splitbrain("maelstrom", *shlex.split(line), "--bin", sys.executable, "--", "-S", path, *arguments)
