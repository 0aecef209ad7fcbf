"""The harms of lost writes, and what else the final reads show. Metrics have counted the writes.

lost_writes.py      adds the users and the times that a harm needs
lacking.py          names the servers whose copies lag
remnants.py         the opposite of a loss: removed values that all final reads still show
"""
