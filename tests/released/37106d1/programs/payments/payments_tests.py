"""The fixture `splitbrain` comes with the package. Paths are relative to this file."""


def test_orders_are_paid_without_faults(splitbrain):
    splitbrain.run("payments.yaml")


def test_no_fault_makes_it_charge_twice(splitbrain):
    splitbrain.hunt("payments.yaml")


def test_charges_survive_a_crash_of_the_bank(splitbrain):
    sim = splitbrain.simulate("payments.yaml")
    sim.run_until("1s")
    before = sim.inspect("bank1").charges
    sim.crash("bank1", for_="300ms")
    sim.run_for("400ms")
    sim.run_until(lambda: len(sim.inspect("bank1").charges) > len(before), within="1s")
    assert before.items() <= sim.inspect("bank1").charges.items()
