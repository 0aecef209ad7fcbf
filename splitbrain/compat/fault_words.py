"""The tables of faults' words that a release offered. Each fault's class now declares its own."""

from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.user_fault import built_in_wording

_WORDINGS = {name: built_in_wording(name) for name in FAULTS}

BEGINS = {name: wording.begins for name, wording in _WORDINGS.items() if wording.begins}
ENDS = {name: wording.ends for name, wording in _WORDINGS.items() if wording.ends}
NOUNS = {name: wording.noun for name, wording in _WORDINGS.items() if wording.noun}
PLAIN = {name: wording.rewords for name, wording in _WORDINGS.items() if wording.rewords}
