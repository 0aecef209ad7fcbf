"""A new field of a step or a cluster is one line in the struct that plans and runs hold; the file follows by itself."""

import pytest

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.settings import ClusterSettings
from splitbrain.experiments.define.spec.fields import keys_of, values_of_keys
from splitbrain.experiments.define.spec.models import CLUSTER_OTHERWISE
from splitbrain.experiments.define.spec.schedule import STEP_OTHERWISE


class NewStep(Step, frozen=True):
    pause_ns: DurationNs | None = None  # the one line


class NewCluster(ClusterSettings, frozen=True, kw_only=True):
    pause_ns: DurationNs | None = None  # the one line


@pytest.mark.parametrize(("kind", "otherwise"), [(NewStep, STEP_OTHERWISE), (NewCluster, CLUSTER_OTHERWISE)])
def test_a_new_field_is_a_key_of_the_file_and_reaches_the_plan(kind, otherwise):
    _, key = keys_of(kind, otherwise)["pause"]
    assert (key.alias, key.default, key.description) == ("pause", None, "the one line")
    assert "pause_ns" in values_of_keys(Anything(), kind, otherwise)


class Anything:
    """Stands for a part of a file."""

    def __getattr__(self, key: str) -> str:
        return key


@pytest.mark.parametrize(("kind", "otherwise"), [(Step, STEP_OTHERWISE), (ClusterSettings, CLUSTER_OTHERWISE)])
def test_what_files_say_in_other_words_are_fields_that_there_are(kind, otherwise):
    assert set(otherwise) < set(kind.__struct_fields__)
