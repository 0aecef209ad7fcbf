"""Code that only the programs of earlier releases use. No other module may import it.

`splitbrain/moved_names.py` leads from each old import path to its place in this package. Code that reads the stored
runs of earlier releases is in use, so it is not here.
"""
