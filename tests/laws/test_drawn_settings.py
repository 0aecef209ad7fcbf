"""The generator of the laws varies every declared setting, and writes files that mean what it drew."""

from random import Random

import msgspec
import pytest
from support.laws.experiment import draw_clients, scheduled
from support.laws.network import draw_faults, draw_layout
from support.laws.settings import as_file, draw_settings

from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND, settings_from
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.trial import plan_of

KINDS = {"raft": RaftSettings, "dynamo": DynamoSettings}


@pytest.mark.parametrize("kind", KINDS.values())
def test_every_setting_but_the_mutant_varies(kind):
    rng = Random(1)
    drawn = [draw_settings(rng, kind, draw_layout(rng)) for _ in range(60)]
    fields = [field.name for field in msgspec.structs.fields(kind)]
    assert [name for name in fields if len({repr(getattr(one, name)) for one in drawn}) == 1] == ["mutant"]


@pytest.mark.parametrize("system", KINDS)
def test_a_file_has_the_settings_that_were_drawn(system):
    rng, refused = Random(1), []
    for _ in range(20):
        layout = draw_layout(rng)
        settings = draw_settings(rng, KINDS[system], layout)._resolved_for(range(len(layout.servers)))
        document = {
            "name": "law",
            "cluster": layout.as_file(),
            "system": {system: as_file(settings)},
            "workload": {"register": draw_clients(rng, layout, SECOND)[0]},
            "duration": "3s",
            "chaos": [scheduled(fault, SECOND, 2 * SECOND) for fault in draw_faults(rng, layout)],
        }
        try:
            assert settings_from(plan_of(document).system.settings, KINDS[system]) == settings
        except InvalidFile as error:  # some rules need the whole file, such as that a first leader is a voter
            refused.append(str(error))
    assert len(refused) < 8, refused
