"""Turns a failing run into an exercise (a "mystery"): a folder for students, and an answer file for the teacher.

Read `folder.py` first: it writes and reads the folder.

evidence  finds the failing run                 mistake    describes its mutant
suspects  the answers to choose from            hints      hints, from weak to strong
sealed    hides the mutant's source             own_files  collects the user's files that the experiment needs
sheet     the folder's README and its facts     answer     the answer file
"""
