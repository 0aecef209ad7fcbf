"""Names of the map that earlier releases drew."""

from typing import NamedTuple, TypeAlias

WIDTH, LEAST_HEIGHT, MOST_HEIGHT, MARGIN = 1000, 260, 500, 70  # px
LABELLED = 6  # up to this many regions, arcs are labelled with their round trips
DEGREES = 30  # between the lines of the grid
LETTER_PX, NAME_PX = 8.4, 17  # character width and line height of a region's name

Box: TypeAlias = tuple[float, float, float, float]  # left, top, width, height


class Spot(NamedTuple):
    """A region on the map, in px."""

    region: str
    x: float
    y: float
    servers: int

    @property
    def radius(self) -> int:
        """The radius of the region's disc, in px."""
        return 5 + min(self.servers, 6)
