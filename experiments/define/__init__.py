"""From an experiment file to a plan for each of its runs.

spec/             the keys of the file, their validation, and the built-in scenarios
plan/             one run, with every default filled in
products/         the settings that `like: etcd` and similar stand for
examples/         the programs that `splitbrain new` copies
revision.py       the revision of the emulator, which plans and findings record
"""
