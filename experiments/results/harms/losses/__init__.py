"""The writes that a client saw acknowledged, and that are proven gone.

lost_writes.py      makes harms of them
items.py            what can be lost, such as writes or messages
missing_writes.py   the proof by reads
last_write_wins.py  the same in a store that keeps only the last write
promotions.py       the proof by the servers' own record
remnants.py         the opposite: removed values that all final reads still show
"""
