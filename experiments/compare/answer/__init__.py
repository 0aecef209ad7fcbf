"""The findings of a comparison's tests, and the verdict that follows from them.

The findings
    findings.py         all changes that the tests found (finding.py: one; user_findings.py: those on users)
    minority.py         the seeds that a finding rests on, if they are few
    quotes.py           words a finding with the values of the table of harms (contrasts.py: each kind of value)

The verdict
    outcome.py          the verdict on each side, as data (possible_losses.py: the losses that no test confirms)
    verdict.py          the verdict in words (doubts.py: its last line)
    sentences.py        the sentence on a side (main_findings.py: which findings it states; clauses.py: each in words)
    gate.py             pass or fail (gaps.py: what keeps a gate from passing; more_seeds.py: its advice)
    notes.py            the limits of a comparison (clients.py: those of its clients; leaders.py: chance in elections)
"""
