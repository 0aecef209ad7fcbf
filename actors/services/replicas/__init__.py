"""A database with a primary, which ships its log to standbys, and a monitor that promotes one of them.

Read `log_shipping.py` first, then `monitor.py`.
"""
