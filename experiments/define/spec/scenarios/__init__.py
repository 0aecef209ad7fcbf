"""Scenarios: what happens to a file's designs. Each becomes an ordinary plan with an ordinary schedule.

rows.py    reads the key `scenarios`, and the files that it extends (the built-in lists are the YAML files here)
cases.py   fits each scenario to each design: it fills in places and times, and leaves out what the design can't run
places.py  finds a design's distinct places (sample.py: chooses among them; shards.py: the server with the most load)
times.py   sizes the faults by the design's timeouts (waits.py: the times that a built-in system uses)
"""
