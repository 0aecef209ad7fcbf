"""The cells of the table of harms: what one design suffered in one row, and the words for that.

matching.py      which steps of several runs share a row
run_cell.py      what a cell covers of one run (joined_outages.py and unanswered.py: its time without answers)
design_cell.py   the same for a design, over its seeds (medians.py: each number is a median)
statements.py    what a cell says, in the words of phrases.py and cause_words.py (parts: words.py, user_names.py)
cause_extent.py  whether a cause explains most of its harm, or must say how much
commands.py      what came of an operator's commands, with which a cell begins
stated.py        which numbers those words have (grave_phrases.py: the words for checks and losses)
captions.py      the same in short, for beside a small chart
lag_words.py     the line below the table on what the machine's lag leaves open
"""
