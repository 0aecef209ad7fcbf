"""The debugger: records the steps of a simulated run, describes them, and lets a user choose further steps."""
