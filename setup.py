"""The hot paths and the stepper, which are compiled, and the commit that is built; all else stands in setup.cfg.

What is compiled is optional: where there is no C compiler, splitbrain is installed without it, and is all Python.
"""

import os
import re
import subprocess
import sys
import sysconfig
from pathlib import Path

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

COMPILED = (
    "splitbrain/actors/turn",
    "splitbrain/actors/quick_client",
    "splitbrain/actors/quick_service",
    "splitbrain/actors/protocols/raft/quick",
    "splitbrain/actors/protocols/raft/quick_invariants",
    "splitbrain/cluster/ray_fabric/quick_turn",
    "splitbrain/cluster/sim/quick_steps",
    "splitbrain/experiments/measure/checkers/internal/quick_replay",
    "splitbrain/experiments/results/store/quick_rows",
)
STEPPER = "splitbrain.cluster.processes.lockstep"
PRELOAD = "splitbrain.cluster.processes.preload"
LINKS = [f"splitbrain/{name}" for name in ("actors", "benchmarks", "chaos", "cluster", "experiments")]
STAMP = Path("splitbrain", "commit.txt")


def commit() -> str:
    """The commit of this tree; of one without a repository, as a source distribution is, what it was stamped with."""
    if not Path(".git").exists():
        return STAMP.read_text() if STAMP.exists() else ""
    command = ["git", "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"]
    try:
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()
    except (OSError, subprocess.SubprocessError):
        return ""


class StampedBuild(build_py):
    """Writes into the package which commit it is."""

    def run(self) -> None:
        super().run()
        if not self.editable_mode:
            Path(self.build_lib, STAMP).write_text(commit())


class StampedSource(sdist):
    """Writes into the source distribution which commit it is."""

    def make_release_tree(self, base_dir: str, files: list[str]) -> None:
        super().make_release_tree(base_dir, files)
        Path(base_dir, STAMP).write_text(commit())


class ParallelBuild(build_ext):
    """Compiles the extensions on all cores. The stepper and its library are among them, but are no modules."""

    def build_extensions(self) -> None:
        from Cython.Build import cythonize

        # Cython is not safe in threads, so all C is written before they start.
        for extension in self.extensions:
            if extension.name not in (STEPPER, PRELOAD):
                extension.sources = cythonize(extension, quiet=True)[0].sources
        self.parallel = os.cpu_count()
        super().build_extensions()

    def get_ext_filename(self, fullname: str) -> str:
        is_module = fullname.rpartition(".")[2] not in ("lockstep", "preload")  # setuptools may omit the package
        return super().get_ext_filename(fullname) if is_module else fullname.replace(".", os.sep)

    def build_extension(self, ext: Extension) -> None:
        if ext.name != STEPPER:
            super().build_extension(ext)
            return
        objects = self.compiler.compile(ext.sources, self.build_temp, extra_postargs=ext.extra_compile_args)
        self.compiler.link_executable(objects, self.get_ext_fullpath(ext.name))


def extension(path: str) -> Extension:
    """The module of a .pyx file. It has no debug information, which takes long to write."""
    return Extension(path.replace("/", "."), [f"{path}.pyx"], extra_compile_args=["-g0"], optional=True)


def stepper() -> list[Extension]:
    """The executable that runs programs and servers in virtual time, and its library, on their one platform.

    Warnings are errors only in the project's own builds: a newer compiler's warning must not cost a user virtual time.
    """
    if sysconfig.get_platform() != "linux-x86_64":
        return []
    flags = ["-std=gnu23", "-g0", "-D_GNU_SOURCE", "-Wall", "-Wextra"]
    if os.environ.get("SPLITBRAIN_WERROR"):
        flags.append("-Werror")
    main = Path(STEPPER.replace(".", "/") + ".c")
    sources = [main, *sorted(main.with_name("stepper").rglob("*.c"))]
    library = str(main.with_name("preload.c"))
    without_libc = ["-nodefaultlibs", "-Wl,-z,lazy"]  # see preload.c
    return [
        Extension(STEPPER, list(map(str, sources)), extra_compile_args=flags, optional=True),
        Extension(PRELOAD, [library], extra_compile_args=flags, extra_link_args=without_libc, optional=True),
    ]


def refuse_other_pythons() -> None:
    """Exit under any other Python. pip would give no reason, and uv ignores the upper bound of `python_requires`."""
    needed = re.findall(r"Python :: (3\.\d+)", Path("setup.cfg").read_text())[0]
    if (version := sysconfig.get_python_version()) != needed:
        sys.exit(
            f"splitbrain needs Python {needed}, the latest for which Ray has a build, and this is {version}. "
            f"Get it with `uv python install {needed}` or `pyenv install {needed}`, "
            f"and install splitbrain into an environment made with `python{needed} -m venv`."
        )


def refuse_missing_links() -> None:
    """Exit if the links to the packages are plain files, since the build would silently omit those packages."""
    if missing := [link for link in LINKS if not Path(link).is_dir()]:
        sys.exit(
            "this checkout of splitbrain lacks its symbolic links, as one made by Git for Windows does. "
            "Clone it again inside WSL, or restore them in the checkout with:\n"
            f"git config core.symlinks true && git checkout -- {' '.join(missing)}"
        )


refuse_other_pythons()
refuse_missing_links()
PURE = os.environ.get("SPLITBRAIN_PURE")

setup(
    ext_modules=[] if PURE else [*map(extension, COMPILED), *stepper()],
    cmdclass={"build_ext": ParallelBuild, "build_py": StampedBuild, "sdist": StampedSource},
)
