"""A pytest plugin that derives marks from those in a test's file, so that `-m` can select the tiers.

A test on Ray is `costly`. Of a test that is `sampled(every=N)`, every Nth case keeps its tier, and the others move to
the next: from no mark to `costly`, from there to `slow`, and from `slow` to `search`. Cases with that mark exist
only in a search, where they are `slow`.
"""

from collections import defaultdict

import pytest
from support.search import IS_SEARCH


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    """Take the samples while all cases are at hand, so that a case has the same tier if a command names it alone."""
    report = yield
    cases = [node for node in report.result if isinstance(node, pytest.Item)]
    for case in cases:
        if _has(case, "ray"):
            case.add_marker("costly")
    for case in _outside_samples(cases):
        case.add_marker(_next_tier(case))
    for case in cases:
        if _has(case, "search"):
            case.add_marker("slow")
            if not IS_SEARCH:
                report.result.remove(case)
    return report


def _next_tier(case):
    if _has(case, "slow"):
        return "search"
    return "slow" if _has(case, "costly") else "costly"


def _outside_samples(cases):
    """A test has one sample for each tier and fabric that it has cases in."""
    groups = defaultdict(list)
    for case in cases:
        if _has(case, "sampled"):
            groups[case.originalname, _has(case, "slow"), _has(case, "ray")].append(case)
    for group in groups.values():
        every = group[0].get_closest_marker("sampled").kwargs["every"]
        yield from (case for index, case in enumerate(group) if index % every)


def _has(case, mark):
    return case.get_closest_marker(mark) is not None
