"""What a condition must know about a line that names a latency: whether failed requests count against it."""

from splitbrain.experiments.measure import expect

TOO_SLOW_MS = 1e9  # stands for a failed request; SQL can still cast it to an integer
OPPOSITES = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}


def opposite(line: expect.Expectation) -> expect.Expectation:
    """The line with the opposite claim, such as `p99 <= 5ms` for `p99 > 5ms`. It keeps its text, for errors."""
    if isinstance(line.claim, expect.VerdictIs):
        return line._replace(claim=line.claim._replace(valid=not line.claim.valid))
    return line._replace(claim=line.claim._replace(operator=OPPOSITES[line.claim.operator]))


def upper_limited(line: expect.Expectation) -> list[expect.Reference]:
    """The latencies of all requests that break a line if they grow."""
    if isinstance(line.claim, expect.VerdictIs):
        return []
    return [latency for latency in expect.limited_latencies(line.claim) if _must_be_small(latency, line.claim)]


def _must_be_small(latency: expect.Reference, claim: expect.Comparison) -> bool:
    def value_of(metric: expect.Reference) -> float:
        return TOO_SLOW_MS**3 if metric == latency else 1.0

    left, right = expect.value(claim.left, value_of), expect.value(claim.right, value_of)
    if left is None or right is None:  # these trial values divide by zero, so assume the stricter case
        return True
    return left > right if claim.operator in ("<", "<=") else left < right
