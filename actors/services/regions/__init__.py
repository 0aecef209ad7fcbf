"""A store in several regions, each of which takes reads and writes by itself; and how users find the nearest one.

Read `replica.py` first, then `carts.py`. Users are routed by `browser.py`, `resolver.py` and `directory.py`.
"""
