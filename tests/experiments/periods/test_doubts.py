"""A period says so if the machine's lag, or the loss of clients, may hide what its users got."""

from support.stores.made_evidence import ns
from support.stores.made_periods import Fault, cells_of, failed, made, rows_of, taking

from splitbrain.experiments.results.store.harms import LateTime
from splitbrain.experiments.results.store.summary import LostClient

CUT = [Fault("cut", 5, 10)]


def _late(seed, begin_s, end_s):
    late_time = LateTime(span_ms=(begin_s * 1e3, end_s * 1e3))
    return seed.having(machine_late=(late_time,))


def test_a_late_machine_is_named_beside_the_numbers_of_its_period_only():
    cells = cells_of(_late(made(CUT, [taking(40, 5, 10)]), 6, 7))
    assert cells["5-10 s: cut"] == "latency 40 ms; the machine was overloaded"
    assert cells["10-20 s: healed"] == "no impact"


def test_a_late_machine_in_some_seeds_is_counted():
    seeds = [made(CUT, [taking(40, 5, 10)]) for _ in range(3)]
    cells = cells_of([_late(seeds[0], 6, 7), *seeds[1:]])
    assert cells["5-10 s: cut"] == "latency 40 ms; the machine was overloaded in 1 of 3 runs"


def test_a_period_in_which_the_machine_was_late_never_reads_no_harm():
    cells = cells_of(_late(made(CUT), 6, 7))
    assert (cells["5-10 s: cut"], cells["10-20 s: healed"]) == ("slowness unknown", "no impact")


def test_no_period_reads_no_harm_once_clients_are_lost():
    lost = LostClient(node="c1", region="eu", time_ns=ns(7))
    cells = cells_of(made(CUT).with_summary(lost_clients=(lost,)))
    assert list(cells.values()) == ["latency 4 ms", "clients lost", "clients lost"]


def test_a_run_whose_requests_are_lost_says_so_and_lists_its_stored_harms():
    run = made(CUT, [failed(6, 8, who="eu")])
    rows = rows_of(run, run.without_requests())
    assert rows["whole run"] == ["", "the requests can't be read; outage in eu for 2 s (100 failed)"]
    assert rows["5-10 s: cut"] == ["outage in eu for 2 s (100 failed)", "unknown"]


def test_if_only_some_seeds_are_lost_the_others_give_the_numbers():
    cells = cells_of([made(CUT, [failed(6, 8)]), made(CUT, [failed(6, 9)]).without_requests()])
    assert cells["5-10 s: cut"] == "only in 1 of 2 runs; outage for 2 s (200 failed)"
    assert cells["whole run"] == "the requests can't be read in 1 of 2 runs"
