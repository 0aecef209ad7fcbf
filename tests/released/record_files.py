"""Record a release's own files: python tests/released/record_files.py tests/released/COMMIT

Run it with the splitbrain of the release's checkout. It writes `files.json.xz`, which has the files of the catalogue,
the manual and `COMMIT/programs`, and the facts that `preview.py` finds for each experiment.
"""

import json
import lzma
import sys
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from observe import command
from record import facts_of

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.views.reference.samples import blocks_of

CHECKOUT = CATALOG.resolve().parents[1]


def files_of_page(page):
    """Name -> text of the files that a page defines, or writes with `new`."""
    with TemporaryDirectory() as folder, chdir(folder):
        for block in blocks_of(page.read_text()):
            if block.file_name:
                Path(block.file_name).write_text(block.text)
            for line in block.commands:
                if line.startswith("splitbrain new "):
                    command(line.removeprefix("splitbrain ").partition("&&")[0])
        return {str(file): file.read_text() for file in sorted(Path().rglob("*")) if file.is_file()}


def released_files(release):
    """Path -> text. Each page has a folder, since pages use the same names for different files."""
    files = {f"catalog/{file.name}": file.read_text() for file in sorted(CATALOG.iterdir()) if file.is_file()}
    for page in (CHECKOUT / "README.md", *sorted(CHECKOUT.glob("docs/**/*.md"))):
        folder = page.relative_to(CHECKOUT).with_suffix("")
        files |= {f"{folder}/{name}": text for name, text in files_of_page(page).items()}
    programs = sorted(file for file in release.glob("programs/*/*") if file.is_file())
    return files | {str(file.relative_to(release)): file.read_text() for file in programs}


def record(release):
    files = released_files(release)
    steps = [f"preview {name}" for name in files if name.endswith(".yaml")]
    recorded = {"files": files, "facts": facts_of({"files": files, "steps": steps})}
    (release / "files.json.xz").write_bytes(lzma.compress(json.dumps(recorded, indent=1).encode()))


if __name__ == "__main__":
    record(Path(sys.argv[1]))
