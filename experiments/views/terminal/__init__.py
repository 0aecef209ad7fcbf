"""The screens of a run and of a group, and the output and errors that all commands share.

`output.py` prints results and errors. `screen.py` is the screen of `run`; `run_view.py` and `group_view.py` are
those of `show`. The screen of a comparison is in `experiments/compare/output/view.py`,
and that of `list` beside its command.
"""
