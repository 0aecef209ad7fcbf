"""Optional tools. The code that runs, judges, compares and reports experiments does not import them.

search/     finds a run that fails, and makes it small
debug/      explains one run
capacity/   how much hardware a design needs, and how much load it recovers from
learn/      the course and its exercises
ui/         the web pages of `splitbrain ui`
testing/    the pytest plugin
maelstrom/  Maelstrom's command line and results
"""
