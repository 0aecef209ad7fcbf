"""What `import actors` does where a checkout is on the import path, and likewise for its other top folders.

Python finds our folder there, and would load a second copy of `splitbrain.actors`. It even prefers our folder to the
user's own `actors`, since the folder of a user's file is last on the path.
"""

import sys
from importlib.util import module_from_spec
from pathlib import Path


def load_users_package(name: str) -> None:
    """Put the user's package of this name in place of our folder. Raises ModuleNotFoundError if there is none."""
    ours = Path(__file__).with_name(name).resolve()
    elsewhere = [entry for entry in sys.path if Path(entry, name).resolve() != ours]
    for finder in sys.meta_path:
        if spec := finder.find_spec(name, elsewhere):
            sys.modules[name] = module = module_from_spec(spec)
            if spec.loader is not None:
                spec.loader.exec_module(module)
            return
    raise ModuleNotFoundError(f"No module named {name!r}", name=name)
