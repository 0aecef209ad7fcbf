"""The writes that a client saw acknowledged, and that are proven gone.

Terms:
  final reads  the reads of a run's final phase, which asks every server after all faults are healed.
  model        the kind of data that a workload keeps, such as a register, `siblings`, `carts` or `messages`.
  missing      an acknowledged write is missing if the last reads of its key lack it.
  fate         what is known of a missing write: it is lost, overwritten, unknown or unproven. See `Fate`.

lost_writes.py      makes harms of them
items.py            what can be lost, such as writes or messages
missing_writes.py   the proof by reads
promotions.py       the proof by the servers' own record
lacking.py          those that only some servers lack
remnants.py         the opposite: removed values that all final reads still show
"""
