"""What a search of orders has learned: for each feature, the latest way to it.

The shortest way would be cheaper to repeat, but it reaches the feature in the most harmless state.
"""

from random import Random
from typing import NamedTuple

import msgspec

MOST_TURNS = 100  # of a way that is kept: going on from it first takes all its turns again
MOST_FEATURES = 50_000


class Leg(NamedTuple):
    """A part of a random walk."""

    seed: int
    turns: int
    is_restyled: bool = True  # False: it keeps the style of the leg before


class Recipe(NamedTuple):
    """All that decides an order: a walk with the same recipe takes the same steps."""

    settings: int  # a checksum of the system's settings
    legs: tuple[Leg, ...]

    @property
    def turns(self) -> int:
        """The turns of all legs."""
        return sum(leg.turns for leg in self.legs)

    def until(self, turn: int) -> "Recipe":
        """The recipe that ends with a turn of the last leg."""
        *earlier, last = self.legs
        return Recipe(self.settings, (*earlier, last._replace(turns=last.turns - (self.turns - turn))))


class Way(msgspec.Struct, array_like=True, gc=False):
    """A way to a feature."""

    recipe: Recipe
    runs: int = 1  # that have reached the feature, or were planned from it


class Corpus(msgspec.Struct):
    """Ways, by feature."""

    ways: dict[int, Way] = {}

    def add(self, recipe: Recipe, features: dict[int, int]) -> None:
        """Add the features that a run has reached in its last leg."""
        ways, first_turn = self.ways, recipe.turns - recipe.legs[-1].turns + 1
        kept_turns = range(first_turn, min(recipe.turns, MOST_TURNS) + 1)
        for feature, turn in features.items():
            if (way := ways.get(feature)) is not None:
                way.runs += turn >= first_turn
                if turn in kept_turns:
                    way.recipe = recipe.until(turn)
            elif turn in kept_turns and len(ways) < MOST_FEATURES:
                ways[feature] = Way(recipe.until(turn))

    def draw(self, rng: Random, count: int) -> list[Recipe]:
        """Recipes to go on from. The fewer runs have reached a feature, the likelier it is."""
        ways = list(self.ways.values())
        drawn = rng.choices(ways, [way.runs**-2 for way in ways], k=count) if ways else []
        for way in drawn:
            way.runs += 1
        return [way.recipe for way in drawn]
