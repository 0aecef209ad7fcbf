"""A pytest plugin that divides the tests by their measured costs.

It marks as `costly` what `make test` leaves to `make test-rest`, and as `long` the other cases of a `sampled` test.
`--slice SEED` selects a part of the tests that fits into a given time.
"""

import math
import time
from collections import defaultdict
from random import Random

import pytest
from support.suite.costs import read_costs, row_of

CASE_S = 0.15  # the most that one case may cost in `make test`
TEST_S = 0.3  # and all cases of one test together
UNMEASURED_S = 60  # assumed for a case of a slice that has no row
DEADLINE = pytest.StashKey[float]()


def pytest_addoption(parser):
    parser.addoption("--slice", metavar="SEED", help="run only a part of the selected tests, drawn with this seed")
    parser.addoption("--slice-seconds", type=float, default=300, help="the recorded cost of that part (default: 300)")


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """Add the marks before `-m` reads them or tests are shuffled, and draw the slice from what `-m` has selected."""
    costs_s = read_costs(config.rootpath)
    for cases in _usual_cases(items).values():
        if sampled := cases[0].get_closest_marker("sampled"):
            _mark_all_but(cases, cases[:: sampled.kwargs["every"]], pytest.mark.long)
    for row, cases in _usual_cases(items).items():
        _mark_all_but(cases, _affordable(cases, costs_s.get(row, 0)), pytest.mark.costly)
    _mark_all_but([item for item in items if item.get_closest_marker("ray")], [], pytest.mark.costly)
    yield
    if config.option.slice is not None:
        drawn = _slice(items, costs_s, Random(config.option.slice), config.option.slice_seconds)
        config.hook.pytest_deselected(items=[item for item in items if item not in drawn])
        items[:] = [item for item in items if item in drawn]
        config.stash[DEADLINE] = time.monotonic() + config.option.slice_seconds


def pytest_runtest_setup(item):
    if time.monotonic() > item.config.stash.get(DEADLINE, math.inf):
        pytest.skip("the slice has used its time")


def _usual_cases(items):
    """Row -> its cases, for those that are neither long nor on Ray."""
    by_row = defaultdict(list)
    for item in items:
        if not item.get_closest_marker("long") and not item.get_closest_marker("ray"):
            by_row[row_of(item)].append(item)
    return by_row


def _mark_all_but(cases, kept, mark):
    for case in cases:
        if case not in kept and not case.get_closest_marker("smoke"):
            case.add_marker(mark)


def _affordable(cases, case_s):
    """As many evenly spaced cases of a test as `make test` has time for."""
    if case_s > CASE_S:
        return []
    return cases[:: max(1, math.ceil(len(cases) * case_s / TEST_S))]


def _slice(items, costs_s, draw, budget_s):
    """Cases that cost at most `budget_s` together, drawn file by file, since those of a file share fixtures."""
    by_file = defaultdict(list)
    for item in items:
        by_file[item.path].append(item)
    drawn, left_s = set(), budget_s
    for file in draw.sample(sorted(by_file), len(by_file)):
        for item in draw.sample(by_file[file], len(by_file[file])):
            cost_s = costs_s.get(row_of(item), UNMEASURED_S)
            if cost_s > budget_s or _has_no_timeout(item):
                continue
            if cost_s > left_s:
                return drawn
            drawn.add(item)
            left_s -= cost_s
    return drawn


def _has_no_timeout(item):
    return any(mark.args == (0,) for mark in item.iter_markers("timeout"))
