"""Packs a run's folder into an archive, to send it from the machine that ran it to the user's store."""

import io
import tarfile
from pathlib import Path

from splitbrain.experiments.results.store.errors import StoreError


def pack(folder: Path) -> bytes:
    """The folder as a compressed archive."""
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz", compresslevel=1) as archive:
        archive.add(folder, arcname=folder.name)
    return data.getvalue()


def unpack(parcel: bytes, store: Path) -> Path:
    """Extract an archive made by `pack` into a store, atomically. Returns the path of the run's folder.

    Raises: StoreError if the folder can't be written, or the bytes are not such an archive.
    """
    try:
        store.mkdir(parents=True, exist_ok=True)
        with tarfile.open(fileobj=io.BytesIO(parcel), mode="r:gz") as archive:
            name = archive.getnames()[0].split("/")[0]
            hidden = store / f".{name}.parcel"
            archive.extractall(hidden, filter="data")
        path = (store / name).absolute()
        (hidden / name).rename(path)
        hidden.rmdir()
    except OSError as error:
        raise StoreError(f"a run can't be brought into {store}: {error.strerror or error}") from error
    except tarfile.TarError as error:
        raise StoreError(f"a run can't be brought into {store}: {error}") from error
    return path
