"""Obfuscates a mutant's source as a compressed module that still runs.

It hides the mistake from students, who should find it from the behaviour. It does not prevent cheating.
"""

import base64
import textwrap
import zlib

CLASS = "Server"
FILE = "server.py"
PLACE = f"{FILE}:{CLASS}"

MODULE = '''\
"""The servers of this experiment, compressed: what is wrong with them shows in what they do."""

import base64
import zlib

CODE = """
{code}
"""
exec(compile(zlib.decompress(base64.b64decode(CODE)), __file__, "exec"))
'''
WIDTH = 110


def obfuscated(text: str, name: str) -> str:
    """The source of a module that holds `text` compressed, and exports its class `name` as `Server`."""
    source = f'{text}\n\nclass {CLASS}({name}):\n    """A server."""\n'
    code = base64.b64encode(zlib.compress(source.encode())).decode()
    return MODULE.format(code="\n".join(textwrap.wrap(code, WIDTH)))


def obfuscated_mutant(system: str, mutant: str) -> str:
    """The obfuscated module for one of the zoo's mutants."""
    text = f"from splitbrain.chaos.zoo import MUTANTS\n\nwrong = MUTANTS[{system!r}][{mutant!r}]\n"
    return obfuscated(text, "wrong")
