"""Marks tests of programs in virtual time."""

from support.requirements import skip_without

needs_stepper = skip_without("virtual-time")
