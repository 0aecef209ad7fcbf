"""The counters and gauges of a run for Prometheus, while it runs and afterwards. Start with `meters.py`."""
