"""The tables of users that are read from a run's evidence."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored
from support.stores.made_evidence import EU, US, USERS, Hit, Step, made, outage, slow, span

from splitbrain.experiments.compare.users.stored_tables import classified_table, table_in_evidence, tables_without_lag
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.requests import OK, UNKNOWN, Group
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.store.harms import LOAD_CHANGE, Impact
from splitbrain.experiments.results.store.lag import WAKE_UPS
from splitbrain.experiments.results.store.other_releases import this_release

IN_EU, IN_US = (Group(*users) for users in USERS)
HITS = [outage(4, 6, users=EU), slow(8, 9, 2, every=1, users=EU), Hit(10, 14, "stale", every=1, users=US)]


def run_with(folder, hits=HITS, *, release=None, impact=None, **facts):
    """Each of its two groups has 25 requests a second for 30 s."""
    evidence = made([Step(4, 6)], hits, **{"has_whole_table": True} | facts)
    write_evidence(folder, evidence)
    version, engine = this_release()
    run = stored(versions={"splitbrain": release or version}, impact=impact)
    return replace(run, path=folder, origin=replace(run.origin, engine=engine))


@pytest.mark.parametrize("read", [table_in_evidence, classified_table])
def test_a_late_answer_is_answered_but_not_served(read, tmp_path):
    requests = read(run_with(tmp_path)).requests
    counts = {group: (own.answered.sum(), own.served.sum(), own.stale.sum()) for group, own in requests.items()}
    assert counts == {IN_EU: (700, 675, 0), IN_US: (750, 750, 100)}
    assert requests[IN_EU].outcomes[99:101].tolist() == [OK, UNKNOWN]
    assert requests[IN_EU].errors[99:101].tolist() == ["", "unavailable"]


def test_only_the_classified_table_has_deliveries(tmp_path):
    run = run_with(tmp_path, users=(USERS[0], USERS[1]._replace(function=DELIVERY)))
    assert list(table_in_evidence(run).requests) == [IN_EU]
    assert list(classified_table(run).requests) == [IN_EU, IN_US._replace(function=DELIVERY)]


@pytest.mark.parametrize("read", [table_in_evidence, classified_table])
def test_a_change_of_load_is_no_fault_of_a_table(read, tmp_path):
    faults = (FaultSpan(LOAD_CHANGE, 1, span(2, 2)), FaultSpan("A", 1, span(4, 6)))
    assert list(read(run_with(tmp_path, faults=faults)).faults) == [faults[1]]


@pytest.mark.parametrize("fields", [{"has_whole_table": False}, {"release": "earlier"}])
def test_only_whole_evidence_of_this_release_gives_the_recorded_table(fields, tmp_path):
    assert table_in_evidence(run_with(tmp_path, **fields)) is None


def test_a_run_without_lag_needs_no_second_table(tmp_path):
    assert tables_without_lag([run_with(tmp_path)]) == {}


def test_an_unknown_lag_takes_its_margin_from_each_wait_but_no_more_than_the_wait(tmp_path):
    run = run_with(tmp_path, [slow(8, 9, wait_s=1, every=1, users=EU)], impact=Impact(lag_margin_ms=0))
    late = replace(run, summary=replace(run.summary, too_small=True, metrics={"host_lag_p99_ms": 100}))
    requests = tables_without_lag([late])[run.origin.run].requests[IN_EU]
    waits_ms = (requests.ended_ns - requests.due_ns) / 1e6
    assert (waits_ms.min(), waits_ms.max()) == pytest.approx((0, 1_000 - WAKE_UPS * 100), abs=0.01)
