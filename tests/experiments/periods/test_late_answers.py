"""The answers that `downtime_ms` counts as not served are slow in cells, harms and strips, whatever is usual."""

from support.stores.made_periods import Fault, cells_of, cut, made, taking

from splitbrain.experiments.results.harms.evidence.classes import classify

OVERLOAD = taking(1_500, 0, 20)


def test_a_run_without_faults_whose_answers_are_late_has_a_usual_harm():
    overloaded = made([], [OVERLOAD])
    impact = overloaded.run.impact
    assert {harm.kind for harm in impact.usual_harms} == {"slow"}
    assert not classify(overloaded.evidence, impact.slow_answers).fine.any()


def test_late_answers_that_need_no_fault_are_no_harm_of_it():
    overloaded = made([Fault("cut", 10)], [taking(1_500, 0, 20, every=3)])
    before, under_fault = cells_of(overloaded).values()
    assert before.endswith("34% of requests take 1.5 s")
    assert under_fault == "slow responses as without faults"
    assert not overloaded.run.impact.harms


def test_the_late_answers_of_a_raised_latency_count_once():
    harms = made([Fault("cut", 5)], [taking(1_500, 5, 20)]).run.impact.harms
    assert sum(harm.count for harm in harms) == 1_500


def test_a_single_late_answer_is_stated():
    assert [harm.count for harm in cut(taking(1_500, 6, 6.01)).run.impact.harms] == [1]
