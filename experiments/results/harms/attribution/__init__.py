"""Decides which step of the fault schedule is blamed for each fragment.

felt_times.py  whether a fragment just before a step was felt only at that step
rules.py       the row in which a fragment's harm began (levels.py: whether a later step made it worse)
ongoing.py     the later rows in which a harm goes on
"""
