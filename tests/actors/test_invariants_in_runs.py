"""What `run` and `explore` make of invariants that return problems, set timers or save."""

import pytest
from support.command import splitbrain
from support.debugging import written

STORE = """
from splitbrain.nodes import Service

class Store(Service):
    def start(self): self.data = {}
    def on_read(self, key): return self.data.get(key)
    def on_write(self, key, value): self.data[key] = value
"""
WORKLOAD = {"register": {"rate": "20/s", "keys": 1, "mix": {"read": "50%", "write": "50%"}}}
METHODS = ("check(self)", "check_with_peers(self, peers)", "check_with_history(self, history)")


def exit_code(folder, *words, **keys):
    file = written(folder, {"name": "invariants", "workload": WORKLOAD, "duration": "500ms", **keys})
    return splitbrain(*words, file, store=folder / "runs").code


def store(folder, method, body):
    (folder / "store.py").write_text(f"{STORE}    def {method}: {body}\n")
    return {"services": {"s": {"use": "store.py:Store"}}, "check": ["invariants"]}


@pytest.mark.costly
@pytest.mark.parametrize("method", METHODS)
@pytest.mark.parametrize(
    ("body", "code"),
    [("return sorted(self.data)", 1), ("yield 'two words'", 1), ("self.node.cancel_timer('idle')", 2)],
)
def test_a_returned_list_is_a_violation_and_a_timer_is_an_error(method, body, code, tmp_path):
    assert exit_code(tmp_path, "run", **store(tmp_path, method, body)) == code


@pytest.mark.costly
@pytest.mark.parametrize(
    ("method", "body", "code"),
    [*((method, "return sorted(self.data)", 1) for method in METHODS), (METHODS[1], "self.node.save(keys=1)", 3)],
)
def test_explore_has_the_same_rule_and_proves_nothing_with_a_save_outside_a_step(method, body, code, tmp_path):
    assert exit_code(tmp_path, "explore", "--requests", 1, **store(tmp_path, method, body)) == code


@pytest.mark.parametrize("method", METHODS[:2])
def test_an_invariant_may_save(method, tmp_path):
    assert exit_code(tmp_path, "run", **store(tmp_path, method, "self.node.save(keys=len(self.data))")) == 0
