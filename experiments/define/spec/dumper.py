"""Writes YAML that `document.parse` reads back unchanged."""

import yaml

from splitbrain.experiments.define.spec.document import scalar


class Dumper(yaml.SafeDumper):
    """Also quotes the strings that are numbers in YAML 1.2 but not in PyYAML's 1.1, such as 1e3."""

    def represent_text(self, text: str) -> yaml.ScalarNode:
        return self.represent_scalar("tag:yaml.org,2002:str", text, style=None if scalar(text) == text else "'")


Dumper.add_representer(str, Dumper.represent_text)
