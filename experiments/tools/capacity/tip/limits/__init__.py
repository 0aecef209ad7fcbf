"""Breaking points: the size of a trigger at which each design of a file first misses an expectation.

A design *holds* at a size if `splitbrain run` of that design would be ok. Sizes are ordered from the mildest to the
worst, which need not be the largest. Start with `breaking.py`, which drives the search.
"""
