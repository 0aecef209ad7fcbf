"""Models of hardware: links, latencies, disks, CPUs, clocks, and their impairments.

Read `network.py` first: it decides when, and whether, a message arrives. `disk.py` decides what survives a crash.
"""
