"""Explains one run.

debugger/   records the steps of a simulated run, and lets a user choose further ones
diagnosis/  finds the cause of a latency spike
advice/     tries changed settings against a harm
"""
