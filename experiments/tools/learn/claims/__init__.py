"""Tests claims from texts on distributed systems by measurement: `splitbrain claims`.

Read `table.py` first: it lists the claims and their experiments. `runs.py` finds or makes the runs, `judged.py` gives
the verdicts, and `course.py` writes them as HTML pages, with the texts in `chapters/` and the pictures of
`opening.py`.
"""
