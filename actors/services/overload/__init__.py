"""Mitigations of overload, one file each. Read `cure.py` first: `Cure` is their base class, and lists the hooks.

`engine.py` calls these hooks. `service.py` has the base class of services whose settings turn mitigations on.
"""
