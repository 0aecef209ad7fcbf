"""The findings of a comparison's tests, and the verdict that follows from them.

Terms
    letter      names a side in the data; the baseline is `a`
    part        the comparison at one scenario, variant or matrix point; the whole comparison if it has only one
    pair        the runs of the baseline (`a`) and of one side (`b`) that have a partner; `matched` has one by letter
    to vote     to enter the verdict; a metric that is shown without a vote only explains
    word        the direction of a change: `worse` (a loss), `better` (a gain), or `changed` if neither way is better
    confirmed   a finding is sure, probable or possible; the first two are confirmed, and only they can fail a gate
    gate        the pass or fail of `compare --fail-on`
    anomaly     something that should never happen, such as a lost write
    spared      a side was spared a step of the faults if it left that step untested more often than the other side
    unearned    a finding is unearned if it favours a side that was spared a step
    lag         the delay that a busy machine adds to a run in real time

The findings
    findings.py         all changes that the tests found (finding.py: one; user_findings.py: those on users)
    minority.py         the seeds that a finding rests on, if they are few
    spared.py           the steps that a side was spared, and the findings that are unearned by that
    quotes.py           words a finding with a plain number of whole runs (contrasts.py: each kind of value)
    totals.py           the failed requests and the outages of a side, for such a quote

The verdict
    outcome.py          the verdict on each side, as data (possible_losses.py: the losses that no test confirms)
    verdict.py          the verdict in words (doubts.py: its last line)
    sentences.py        the sentence on a side (main_findings.py: which findings it states; clauses.py: each in words)
    fabrics.py          the sentence on sides that differ only in their fabric
    gate.py             pass or fail (gaps.py: what keeps a gate from passing; more_seeds.py: its advice)
    notes.py            the limits of a comparison (clients.py: those of its clients; leaders.py: chance in elections)
"""
