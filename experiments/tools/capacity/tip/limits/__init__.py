"""Breaking points: the size of a trigger at which each design of a file first misses an expectation.

A design *holds* at a size if `splitbrain run` of that design would be ok, and *fails* if its runs show that it misses
something. Otherwise the result is *unknown*, as when the run ends before the fault does, and the search skips that
size. Sizes are ordered from the mildest to the worst, which need not be the largest. Start with `breaking.py`, which
drives the search.
"""
