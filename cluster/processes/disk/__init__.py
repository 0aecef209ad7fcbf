"""A model of the disk under a folder of real files: what a loss of power leaves of them.

Read `model.py` first. `blocks.py` compares and copies files, `identity.py` recognises a file after a rename, and
`failed_blocks.py` keeps blocks out of later syncs. `names.py` has the rules for names, `durable_names.py` their state,
and `restore.py` undoes them. `first_start.py` tells which losses are of files from before the run.
Nothing here knows how syncs are observed, and nothing depends on time, inode numbers or the order of a folder.
"""
