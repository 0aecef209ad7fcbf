"""The cells of the table of harms: what one design suffered in one row, and the words for that.

A cell such as `8% of writes in eu fail for 9 s, and 2 other requests (74 failed); n1 is saturated` has two
*statements*. The first is the *phrase* on a topic, here the failed requests. It has two *clauses*, each for some users.

Terms, beside those of the package above:
  example      the run whose users and cause a phrase names. The numbers are medians of all runs that have the topic.
  common       at least half of a cell's runs have it. Otherwise it is *rare*.
  grave        a failed check, or lost or doubled items. All other harms are harms to requests.
  burst        one span of a harm that comes and goes.
  closed loop  a workload whose clients wait for each answer, so that a harm lowers their throughput.
  failed       as a topic, it leaves out the refusals, which have their own. As a harm's `kind`, it includes them.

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
