"""Marks tests of what is compiled."""

from support.requirements import skip_without

needs_compiled = skip_without("compiled")
