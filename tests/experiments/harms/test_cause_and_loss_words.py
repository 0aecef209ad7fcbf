"""The words for causes, checks and losses."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN
from support.stores.made_harms import grave

from splitbrain.actors.settings import MS
from splitbrain.experiments.define.plan import PartPlan, WorkloadPlan
from splitbrain.experiments.results.harms.cells.cause_words import cause_text
from splitbrain.experiments.results.harms.cells.phrases import grave_text
from splitbrain.experiments.results.store.harms import Cause


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({}, "clients wait for a silent server"),
        ({"timeout_ms": 500}, "clients wait for a silent server (timeout 500ms, no retry)"),
        ({"timeout_ms": 1_250}, "clients wait for a silent server (timeout 1250ms, no retry)"),
        (
            {"timeout_ms": 2_000, "has_retry": True, "service": "db"},
            "callers wait for a silent server of db (timeout 2s, with retries)",
        ),
    ],
)
def test_a_silent_server_is_named_with_the_timeout_and_the_retry(fields, text):
    assert cause_text(Cause(kind="silent_server", **fields)) == text


def patience(timeout_ms=2_000, attempts=3, after_ms=400):
    return {"timeout_ns": timeout_ms * MS, "retry": {"attempts": attempts, "after_ns": after_ms * MS}}


@pytest.mark.parametrize(
    ("of_workloads", "of_system", "retry"),
    [
        pytest.param([patience()], {}, "retry after 400ms", id="of clients"),
        pytest.param([patience(timeout_ms=5_000)], patience(after_ms=50), "retry after 50ms", id="of a service"),
        pytest.param([patience(), patience()], {}, "retry after 400ms", id="callers that agree"),
        pytest.param([patience(attempts=1, after_ms=900), patience()], {}, "retry after 400ms", id="one never retries"),
        pytest.param([patience(), patience(after_ms=900)], {}, "with retries", id="callers that differ"),
        pytest.param([patience(timeout_ms=5_000)], {}, "with retries", id="nobody has the timeout"),
        pytest.param([{"timeout_ns": 2_000 * MS, "retry": {"attempts": 3}}], {}, "with retries", id="no time"),
    ],
)
def test_a_retry_has_its_time_if_all_callers_with_that_timeout_agree(of_workloads, of_system, retry):
    workloads = tuple(WorkloadPlan(called="shop", name="register", settings=settings) for settings in of_workloads)
    plan = replace(PLAN, workloads=workloads, system=PartPlan(name="proxy", settings=of_system))
    cause = Cause(kind="silent_server", timeout_ms=2_000, has_retry=True)
    text = f"clients wait for a silent server (timeout 2s, {retry})"
    assert cause_text(cause, plan) == text


@pytest.mark.parametrize(
    ("kind", "fields", "text"),
    [
        ("check", {"is_unknown": True}, "check order is unknown"),
        ("check", {"is_expected": True}, "check order fails, as expected"),
        ("check", {}, "check order fails"),
        ("doubled", {}, "2 writes duplicated"),
        ("lost", {"is_unknown": True}, "2 writes may be lost"),
        ("lost", {"is_unknown": True, "count": 0}, "unknown if writes are lost"),
        ("lost", {"lacking": ("n1", "n2")}, "2 writes missing on n1 and n2"),
        ("lost", {"is_lower_bound": True, "is_overwritten": True}, "at least 2 writes overwritten concurrently"),
    ],
)
def test_a_grave_harm_claims_no_more_than_is_known(kind, fields, text):
    assert grave_text(grave(kind, **{"check": "order", "item": "write", "count": 2} | fields)) == text
