"""Turns a failing run into a small experiment file that explains the failure.

Read `file.py` first: it writes and reads such a file. A "document" is an experiment file as a plain dict.

resolve  rewrites drawn faults as explicit steps     nearest  finds the nearest run that passes
shrink/  makes a failing document small              why      reruns without each fault in turn
story    the events that led to the failure          steer    repeats the simulator's order of steps on Ray
"""
