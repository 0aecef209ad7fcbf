"""Cures of overload, one file each. Read `cure.py` first: the hooks that a cure may override.

`engine.py` calls these hooks. `service.py` has the base class of services whose settings turn cures on.
"""
