"""The screens of a run and of a group, and the output and errors that all commands share. Start with `output.py`.

The screen of a comparison is in `experiments/compare/view.py`, and that of `list` beside its command.
"""
