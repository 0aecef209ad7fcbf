"""Maelstrom's workloads, for `system: program`. Read `echo.py` first. Source: github.com/jepsen-io/maelstrom."""
