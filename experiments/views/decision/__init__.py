"""Shows which designs meet a file's expectations.

words.py     the sentence, the cells of the table, and the lines on error budgets. The page uses them too
screen.py    lays them out for a terminal, and in Markdown
document.py  the same as JSON
"""
