"""The pages of `splitbrain ui`. Read `app.py` first; `guard.py` decides who is answered, and `served.py` with what.

Pages are built on the server, with the markup, styles and charts of reports. The routes are private.
"""
