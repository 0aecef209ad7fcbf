"""Searches for a run that fails, and makes it small.

hunt/            tries random fault schedules and seeds, which it draws in a way of its own for each kind of system
explore/         tries every order of a small cluster's steps
orders/          chooses which message, timer or restart comes next, for both
counterexample/  shrinks a failing run, explains it, and saves it
"""
