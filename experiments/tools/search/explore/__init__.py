"""Tries every order of a small cluster's steps within bounds, with equal states merged.

Start with `space.py`, which defines the states and their steps, and then `search.py`. `exploring.py` confirms a failure
on the simulator, and says what a search has covered. `symbolic_time.py` lets any time pass between two steps.
`prefix.py` and `start.py` let a search begin after the steps of a saved order.
"""
