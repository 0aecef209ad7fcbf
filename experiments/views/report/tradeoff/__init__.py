"""The trade-off chart: two metrics, a dot for each design with its range over the seeds, and the limits as lines.

measures.py  its numbers. Start here
scale.py     where a value lies on an axis
plane.py     where the dots, the bars and the limits lie
labels.py    their texts (room.py finds free places for them)
drawing.py   the SVG of two metrics, for pages and notebooks
figure.py    the chart on a page, with its menus
"""
