"""The rank of a percentile, by which all exact percentiles and histograms choose their value."""


def rank_of(count: int, per_mille: int) -> int:
    """The nearest rank among `count` sorted values, counted from 1: the first with this share of them at or below it.

    Args:
        per_mille: the share in thousandths: 500 is the median, 990 the 99th percentile, 1000 the largest value.

    Source: "inverted_cdf", method 1 of Hyndman and Fan, "Sample quantiles in statistical packages", 1996.
    """
    return max(-(-count * per_mille // 1000), 1)
