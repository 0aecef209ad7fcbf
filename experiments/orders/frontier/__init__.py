"""A search of orders that keeps the states with rare relations among the servers' fields, and tries futures of each.

A deep bug first breaks a rule that nobody wrote down, and fails a check only several faults later. A random order must
be lucky at every stage. This search notices the odd state in between, and goes on from there.

search.py        keeps an archive of states, and returns to the rarest
scenes.py        takes the steps of a future
novelty.pyx      says how rare a state is. It is compiled, since it runs after each step; its parts are:
fields.pxi       reads a server's attributes as fields
relations.pxi    learns which fields compare, and compares them
pair_counts.pxi  counts the pairs of relations

Sources: Go-Explore (Ecoffet and others, Nature 2021), and count-based novelty in width-based planning (Rosa and
Lipovetzky, ECAI 2024).
"""

MOST_SERVERS = 9
FIRST_VALUE = 1_000  # requests write the numbers from here up to twice this, which terms and indexes don't reach
