"""The work of the pytest plugin, whose hooks are in `pytest_splitbrain.py`. Nothing here imports pytest.

Read `fixture.py` first. `failures.py` words what failed, and `saved.py` keeps counterexamples beside their test.
"""
