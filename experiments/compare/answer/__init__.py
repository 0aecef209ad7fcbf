"""The findings of a comparison's tests, and the verdict that follows from them.

findings.py  all changes that the tests found (finding.py: one; user_findings.py: those on users)
minority.py  the seeds that a finding rests on, if they are few
quotes.py    words a finding with the values of the table of harms (contrasts.py: each kind of value)
outcome.py   the verdict on each side, as data
verdict.py   the sentence on two sides (sentences.py: its forms; doubts.py: its last line)
gate.py      the verdict as pass or fail (gaps.py: what keeps a gate from passing; more_seeds.py: its advice)
notes.py     the limits of a comparison (clients.py: those of its clients; leaders.py: the chance of an election)
"""
