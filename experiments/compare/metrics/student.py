"""Student's t: its distribution and its quantiles, to avoid the 1.2 s that importing a library takes.

Source: Abramowitz and Stegun, "Handbook of Mathematical Functions", 26.5.8 (the continued fraction of the incomplete
beta function) and 26.7.1; Lentz's method evaluates the fraction (Numerical Recipes, 5.2). A test compares both with
SciPy.
"""

from functools import lru_cache
from math import exp, inf, lgamma, log, log1p, pi, sqrt

TINY = 1e-300  # stands for a divisor of zero in Lentz's method
CLOSE = 1e-15  # the fraction has converged once a term changes it by less than this share
MOST_TERMS = 10_000  # of the fraction
MOST_STEPS = 100  # of Newton's method
LEAST_STEP = 1e-14  # the method has converged once a step changes t by no more than this share


def two_sided_p(t: float, df: float) -> float:
    """The probability that |T| >= |t|.

    Args:
        df: degrees of freedom, positive; may be a fraction, as Welch's are.
    """
    if t in (inf, -inf):
        return 0.0
    if abs(t) < 1:  # df + t * t would round a tiny t away
        return 1 - incomplete_beta(t * t / (df + t * t), 0.5, df / 2)
    return incomplete_beta(df / (df + t * t), df / 2, 0.5)


def density(t: float, df: float) -> float:
    """The probability density of T at t."""
    return exp(lgamma((df + 1) / 2) - lgamma(df / 2) - (df + 1) / 2 * log1p(t * t / df)) / sqrt(df * pi)


@lru_cache(maxsize=4096)
def quantile(probability: float, df: float) -> float:
    """The t that T exceeds with probability 1 - `probability`; between 0.5 and 1, ends excluded.

    Uses Newton's method on the log of the tail, with each step kept inside the bracket around the answer.
    """
    low, high = 0.0, 1.0
    tail = 2 * (1 - probability)
    while two_sided_p(high, df) > tail:
        low, high = high, high * 2
    t = (low + high) / 2
    for _ in range(MOST_STEPS):
        p = two_sided_p(t, df)
        if p > tail:
            low = t
        else:
            high = t
        by_newton = t + (log(p) - log(tail)) * p / (2 * density(t, df)) if p > 0 else low
        next_t = by_newton if low < by_newton < high else (low + high) / 2
        if abs(next_t - t) <= LEAST_STEP * t:
            break
        t = next_t
    return t


def incomplete_beta(x: float, a: float, b: float) -> float:
    """The regularised incomplete beta function I_x(a, b), for 0 <= x <= 1 and positive a and b."""
    if x <= 0 or x >= 1:
        return 0.0 if x <= 0 else 1.0
    if x > (a + 1) / (a + b + 2):  # there the fraction converges slowly
        return 1 - incomplete_beta(1 - x, b, a)
    front = exp(lgamma(a + b) - lgamma(a) - lgamma(b) + a * log(x) + b * log1p(-x))
    return front * _fraction(x, a, b) / a


def _fraction(x: float, a: float, b: float) -> float:
    """1 / (1 + d1/(1 + d2/(1 + ...))) of 26.5.8."""
    c, d = 1.0, _away_from_zero(1 - (a + b) * x / (a + 1))
    d = 1 / d
    value = d
    for m in range(1, MOST_TERMS):
        for term in (
            m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m)),
            -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1)),
        ):
            d = 1 / _away_from_zero(1 + term * d)
            c = _away_from_zero(1 + term / c)
            value *= c * d
        if abs(c * d - 1) < CLOSE:
            break
    return value


def _away_from_zero(value: float) -> float:
    return value if abs(value) > TINY else TINY
