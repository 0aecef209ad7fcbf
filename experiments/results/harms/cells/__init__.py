"""The cells of the table of harms: what one design suffered in one row, and the words for that.

The numbers
  matching.py        which steps of several runs share a row
  run_cell.py        what a cell covers of one run, sorted into topics
  run_parts.py       selects that part of a run for each kind of row
  joined_outages.py  sums up a run's times without answers
  design_cell.py     a cell over all runs of a design
  medians.py         each of its numbers is a median
  unanswered.py      its time without answers, as one figure

What a cell says
  statement.py       one thing that it says
  statements.py      its harms and their causes, and the order of all statements
  details.py         those on its worst run, its servers and neighbouring rows
  commands.py        those on an operator's commands, with which it begins
  captions.py        which harms are repeated in short beside a small chart
  stated.py          which numbers of a harm are stated
  cause_extent.py    whether a cause explains most of its harm, or must say how much

The words
  phrases.py         for harms to requests
  grave_phrases.py   for checks, losses and doubles
  cause_words.py     for causes, HTTP replies and exits
  lag_words.py       for the machine's lag, below the table
  words.py           for users, lengths of time and latencies
  user_names.py      for regions and functions
"""
