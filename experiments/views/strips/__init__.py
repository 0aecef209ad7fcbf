"""A *strip* is a row of characters that charts a run over time. Each is a *mark* for one *time step*.

timeline.py  the strips of a run or a group: the faults, the users and the leader. Start here
users.py     which users share a strip
marks.py     the characters for what users saw
"""
