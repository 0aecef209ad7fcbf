"""Answers "what do I change?" for a run with faults. It advises only what a rerun has shown.

design.py    finds the file and the `--set` values that give a run, and gives its plans under a change
changes.py   lists the changes that concern a run's harms
reruns.py    runs a design with several seeds, in a temporary store
trials.py    compares each change with the unchanged design; start here
safety.py    counts the lost writes and failed checks that bar a change
events.py    picks the recorded events that began and ended the worst harm
"""
