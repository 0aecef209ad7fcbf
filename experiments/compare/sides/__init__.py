"""Finds the sides of a comparison, pairs their runs, and names them.

Terms
    side    a set of runs, named by a letter; the first, `a`, is the baseline
    design  what runs have in common apart from their seed and scenario
    group   the runs of one command
    pair    the runs of the baseline and of one other side that have a partner (`Matched`)
    point   a scenario, variant or matrix point that both have; the comparison at one point is a *part*

Finding
    named.py         the sides that some names or filters stand for in a store
    split.py         a side for each design in any selection of runs
    tagged.py        the newest runs of a tag
    filtered_out.py  the runs of a side that the filters left out
    prepared.py      measures the runs of all sides alike

Pairing
    pairing.py       the types of a side, and the partners of its runs in the baseline
    all_pairs.py     pairs every side with the baseline, as a whole and at each point
    points.py        splits a pair by variant and matrix point
    apart.py         makes a side of each design, where a side's designs would be mixed
    scenarios.py     pairs the places of scenarios

Naming
    parameters.py    the settings of a run as dotted paths, and which differ between sides
    setups.py        what a design is, apart from its seeds
    settings.py      the settings in which designs differ, with short titles
    title_parts.py   the label and the settings that a side's title has
    titles.py        distinct titles for sides, from those parts and the names that the user gave
    history.py       what changed between two groups of one experiment
"""
