"""Decides which step of the fault schedule is blamed for each fragment.

felt_times.py  whether a fragment just before a step was felt only at that step
rules.py       the five rules for the row in which a fragment's harm began
earlier.py     the fragments that each row got before, with which the rules compare the next
levels.py      whether a later step made a harm worse
pauses.py      the rows of the long times without answers that span several fragments
ongoing.py     the later rows in which a harm goes on
"""
