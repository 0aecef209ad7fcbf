"""The one count of what a run lost. The metrics of losses, and the harms on screens, are both made from it.

Only a run with final reads has such a count, since any other read may have met a copy that only lags.

Terms:
  final reads  the reads of a run's final phase, which asks every server after all faults are healed.
  model        the kind of data that a workload keeps, such as a register, `siblings`, `carts` or `messages`.
  missing      an acknowledged write is missing if one of the final reads of its key lacks it.
  lost         the system no longer returns it in the end.
  lagging      some servers' final reads lack it, but the system still returns it.

account.py          sorts the missing writes of a run by their fates
items.py            what can be lost, such as writes or messages, and how each workload's reads show it
missing_writes.py   the fate of a write, by the reads that lack it
promotions.py       the writes that a promoted standby lacked, by the servers' own record
records.py          the committed records that a log lacks in the end
"""
