from splitbrain.checks import Violation


def charged_once(run):
    for order, times in run.server("bank1").charges.items():
        assert times == 1, Violation(text=f"{order} was charged {times} times", keys=[order])


def double_charges(run):
    return sum(times > 1 for times in run.server("bank1").charges.values())
