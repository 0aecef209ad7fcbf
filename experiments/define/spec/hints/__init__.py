"""Finds the line to write in place of a wrong one. Only invalid files and `explain` import this package."""
