"""The debugger: records the steps of a simulated run, describes them, and lets a user choose further steps.

Read `session.py` first. `run.py` repeats a `target.py` while `capture.py` records it, and `outline.py` and
`step_view.py` turn that into data for `report/page/steps.js`. `play.py` continues a run by hand, as an order.
"""
