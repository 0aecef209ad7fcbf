"""Formats text for people, and decodes what they wrote. Nothing here knows what a run is."""
