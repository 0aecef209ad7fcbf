"""Code that both fabrics share to run nodes: call handlers, carry out their effects, queue messages, record events.

Read `drive.py` first: it runs one handler and carries out its calls. `loop.py` orders the steps of all nodes.
"""
