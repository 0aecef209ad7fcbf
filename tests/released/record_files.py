"""Record a release's own files: python tests/released/record_files.py tests/released/COMMIT [FILE...]

Run it with the splitbrain of the release's checkout. It writes `files.json.xz`, which has the files of the catalogue,
the manual and `COMMIT/programs`, and the facts that `preview.py` finds for each experiment. If files are named, as in
`catalog/quorums.yaml`, it runs them whole and adds their exit codes, verdicts and JSON keys. To leave out variants
that need a real server, name the others: "FILE --variant NAME".
"""

import json
import lzma
import sys
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from observe import built_in, command
from record import facts_of

from splitbrain.experiments.reference.samples import blocks_of

CATALOG = Path(built_in("any")).resolve().parent
CHECKOUT = CATALOG.parents[1]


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


def record(release, names):
    archive = release / "files.json.xz"
    if names:
        recorded = json.loads(lzma.decompress(archive.read_bytes()))
        steps = [f"run {name} # verdicts" for name in names]
    else:
        recorded = {"files": released_files(release), "facts": {}}
        steps = [f"preview {name}" for name in recorded["files"] if name.endswith(".yaml")]
    recorded["facts"] |= facts_of({"files": recorded["files"], "steps": steps})
    archive.write_bytes(lzma.compress(json.dumps(recorded, indent=1).encode()))


if __name__ == "__main__":
    record(Path(sys.argv[1]), sys.argv[2:])
