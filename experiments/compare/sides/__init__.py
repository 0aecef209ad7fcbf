"""Finds the sides of a comparison, pairs their runs, and names them.

named.py    finds them in a store (split.py: in any selection of runs; tagged.py: those of a tag)
pairing.py  finds the partners of their runs (points.py: by variant and matrix point; scenarios.py: by place)
setups.py   what a design is, apart from its seeds (parameters.py: the settings of a run as dotted paths)
titles.py   names sides by the settings in which they differ (settings.py; json_titles.py: in older keys of the JSON)
history.py  what changed between two groups of one experiment
filtered_out.py  the runs of a side that the filters left out
"""
