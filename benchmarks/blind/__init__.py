"""Protocols with textbook mistakes, on which the search is tuned. The blind set is in tests/blind of a checkout.

Each protocol has three files; start with those of ABD. `abd.py` is the protocol from its paper, as a user would write
it, and `abd.yaml` is its experiment. `abd_mistakes.py` has `MISTAKES`, subclasses with one safety bug each, and
`RELEASED_CPU_S`: for each class name, the CPU seconds that a hunt took to find it before the search was tuned, or None
if it found nothing in 60 s. A scripted scenario in `tests/benchmarks` shows that each mistake is real.
"""
