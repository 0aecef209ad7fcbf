"""The commands of the optional tools in `experiments/tools`, such as `hunt`, `replay`, `why` and `ui`."""
