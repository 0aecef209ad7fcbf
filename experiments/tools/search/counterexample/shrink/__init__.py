"""Make a failing experiment small: the fewest faults, nodes, clients and settings, and the roundest numbers.

Read `shrinking.py` first: it is the main loop.

passes    the reductions, in their order        still_fails  tests whether a document still fails in the same way
ddmin     delta debugging of a list             best         the smallest failing document so far
numbers   simpler values for a number           schedule     simpler fault schedules
paths     reads and replaces values by path     programs     the reductions for programs
servers   the reductions for servers in virtual time
"""

from splitbrain.experiments.tools.search.counterexample.shrink.shrinking import DoesNotFail, Progress, Shrunk, shrink

__all__ = ["DoesNotFail", "Progress", "Shrunk", "shrink"]
