"""The constants on requests that screens need too. Unlike the files beside it, this one does not import numpy."""

DELIVERY = "delivery"  # the function of the users who wait for an acknowledged message to reach its consumer
SENDS = {"messages": "send", "orders": "add"}  # by model: the function whose value goes on to a consumer
REFUSED = "refused: "  # how the error of a refusal begins
EXPLAINS = 0.5  # the machine's lag explains a wait, a harm or a change if it can account for this share of it
