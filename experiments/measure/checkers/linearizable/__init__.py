"""Linearizability: every operation seems to take effect at one moment between its invoke and its return. Read
`checker.py` first. It decides each key by `zones.py` or `search.py`, against a model from `models/`.
"""

from splitbrain.experiments.measure.checkers.linearizable.checker import linearizable

__all__ = ["linearizable"]
