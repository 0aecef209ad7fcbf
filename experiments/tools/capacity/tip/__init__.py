"""Tipping points: the smallest trigger after which a service does not recover, for each of a file's settings.

A trigger is a step of the file's `chaos:`, such as a surge of some length. Start with `tipping.py`, which drives the
search. `recovery.py` defines recovery. `limits/` uses the same searches for the size at which an expectation fails.
"""
