"""Experiments: everything between an experiment file and its report. Start with docs/internals/architecture.md.

spec/   reads and validates the file
plan/   fills in every default
run/    executes the plan and records the run (`recording/`)
judge/  computes the verdicts, using `checkers/`, `metrics/` and `expect/`
store/  saves and finds runs
cli/    the commands; the other folders show, compare and search runs
"""
