"""Distinguishes a link that is cut from one that loses some messages, by the streaks in which they are lost.

A link's messages are given in order, from its first loss to its last.
"""

from collections.abc import Iterable, Sequence
from itertools import groupby

from splitbrain.experiments.views.exporters.causes import Message

FEW_LOSSES = 3  # consecutive losses; fewer don't show that a link is cut
ONE_STREAK = 0.8  # if this share of the losses is in one streak, the link was cut once
FEW_STREAKS = 0.25  # share of the streaks expected from independent losses; fewer mean several cuts
CHANCE = 1e-4  # a streak that is more likely than this among scattered losses shows no cut


def count_lost(sent: Sequence[Message]) -> int:
    """How many of the messages were lost."""
    return sum(message.due_ns is None for message in sent)


def longest_cut(sent: Sequence[Message], share: float = 0.0) -> Sequence[Message]:
    """The longest streak of lost messages if the link was cut, else none.

    Args:
        share: the rate of random loss on other links; see `scattered_share`.
    """
    streaks = [list(streak) for is_lost, streak in groupby(sent, key=lambda message: message.due_ns is None) if is_lost]
    longest, lost = max(streaks, key=len), count_lost(sent)
    is_streaky = len(longest) >= ONE_STREAK * lost or len(streaks) - 1 <= FEW_STREAKS * lost * (1 - lost / len(sent))
    return longest if is_streaky and len(longest) >= FEW_LOSSES and share ** len(longest) <= CHANCE else ()


def scattered_share(links: Iterable[Sequence[Message]]) -> float:
    """The share of lost messages on the links that lose several, but were not cut; 0 if there are none."""
    lossy = [sent for sent in links if count_lost(sent) >= FEW_LOSSES and not longest_cut(sent)]
    return sum(map(count_lost, lossy)) / max(1, sum(map(len, lossy)))
