"""Turns a failing run into an exercise (a "mystery"): a folder for students, and an answer file for the teacher.

Read `folder.py` first: it writes and reads the folder.

mystery      draws a mutant and a run that exposes it    evidence   finds the failing run
suspects     the answers to choose from                  mistake    describes its mutant
obfuscation  hides the mutant's source                   hints      hints, from weak to strong
sheet        the folder's README and its facts           answer     the answer file
own_files    collects the user's files that the experiment needs
"""
