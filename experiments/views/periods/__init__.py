"""The table of periods in words. `experiments/results/periods` has counted all that it says.

      raft                                   dynamo
    10-15 s: eu-west-1 cut off
      outage in eu for all 5 s               90% of reads stale for 5 s (131)
    15-20 s: healed
      outage in eu for 1.8 s more,           stale reads as without faults
       6.7 s in all (37 waited)

rows.py        a row for each period. Start here
headings.py    the time of a period, and the faults in force
cells.py       all that a cell says of its users, also under a scenario
phrases.py     what they got
details.py     causes, exits of real servers and lag (commands.py: an operator's commands)
at_the_end.py  the checks and losses (final_state.py: what else the last reads found)
lines.py       the layout for a terminal
"""
