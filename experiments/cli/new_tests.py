"""The files of `splitbrain new --tests`: a design with a bug, its tests, and a workflow that runs them."""

from pathlib import Path

EXPERIMENT = """\
name: payments
description: Can an order be charged twice?

services:
  api: {nodes: 2, use: payments.py:Api} # clients call the first service
  bank: {nodes: 1, use: payments.py:Bank}

workload:
  calls: {clients: 4, rate: 10/s, mix: {pay: 100%}}

duration: 4s

# Without `chaos:`, a run has no faults, and a hunt draws crashes, pauses, partitions and more.

check:
  - invariants # the methods `check`, after each step
  - payments.py:paid_orders_are_charged # a function, after the run
"""

DESIGN = (
    '"""An API that charges orders at a bank. It has a bug, which `pytest` finds."""\n\nfrom splitbrain.nodes import '
    'Failed, Service\n\n\nclass Api(Service):\n    """Tries a charge up to three times."""\n\n    async def '
    'on_pay(self, key, order):\n        for attempt in range(3):\n            token = f"{order}/{attempt}"  # The '
    'bug. The fix: token = f"{order}"\n            try:\n                return await self.call("bank", "charge", '
    "token, order)\n            except Failed:  # there was no response, but the bank may have charged\n              "
    '  continue\n        raise Failed("no-answer")\n\n\nclass Bank(Service):\n    """Charges once for each token, and '
    'keeps its charges on disk."""\n\n    logs = {"charges": tuple[str, int]}\n\n    def start(self):\n        '
    'self.charges = dict(self.node.load().logs.get("charges", []))  # token -> order\n\n    def on_charge(self, '
    "token, order):\n        if token not in self.charges:\n            self.charges[token] = order\n            "
    'self.node.append("charges", [(token, order)])\n        return "paid"\n\n    def check(self):\n        orders = '
    'list(self.charges.values())\n        assert len(orders) == len(set(orders)), "no order is charged '
    'twice"\n\n\ndef paid_orders_are_charged(run):\n    charged = set(run.server("bank1").charges.values())\n    for '
    'operation in run.history:\n        if operation.outcome == "ok":\n            assert operation.value in charged, '
    'f"order {operation.value} is paid, but not charged"\n'
)

TESTS = '''\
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
'''

INI = """\
[pytest]
# The seeds that each hunt tries. For a longer search: pytest --splitbrain-budget 10m
splitbrain_runs = 20
"""

WORKFLOW = """\
name: tests
on: [push, pull_request]
permissions: {contents: read}
jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with: {python-version: "3.14"}
      - name: Install
        env: # a repository variable with what pip installs: git+https://HOST/splitbrain.git@COMMIT, or a wheel
          SOURCE: ${{ vars.SPLITBRAIN_SOURCE }}
        run: pip install pytest pytest-xdist "${SOURCE:?set the repository variable SPLITBRAIN_SOURCE}"
      # Real servers need user namespaces, which Ubuntu restricts. To test one, add:
      # - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: pytest -n auto --junitxml runs/junit.xml
      - name: Keep the reports and new counterexamples
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: failures
          path: |
            runs
            **/counterexamples
"""

IGNORED = "runs/\n__pycache__/\n"

FILES = {
    "payments.yaml": EXPERIMENT,
    "payments.py": DESIGN,
    "test_payments.py": TESTS,
    "pytest.ini": INI,
    ".github/workflows/tests.yml": WORKFLOW,
    ".gitignore": IGNORED,
}


def files(folder: Path) -> dict[Path, str]:
    """The text of each file: the experiment, the design, the tests, and then the others."""
    return {folder / name: text for name, text in FILES.items()}
