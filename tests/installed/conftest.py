"""Pythons, wheels and venvs, each made once for all tests."""

from functools import cache

import pytest
from support.installations import PYTHONS, REQUIRED, REQUIRED_TO_BUILD, conda_python, lowest, venv, wheel
from support.requirements import find_python


@pytest.fixture(scope="session")
def python_for(tmp_path_factory):
    """The Python of a version: the machine's, or else that of conda-forge."""
    return cache(lambda version: find_python(version) or conda_python(version, tmp_path_factory.mktemp("conda")))


@pytest.fixture(scope="session")
def wheel_for(python_for, tmp_path_factory):
    """One wheel for each Python. That of the oldest is built with the lowest build requirements."""

    @cache
    def built(version):
        tools = lowest(REQUIRED_TO_BUILD) if version == PYTHONS[0] else REQUIRED_TO_BUILD
        return wheel(python_for(version), tmp_path_factory.mktemp("wheel"), tools)

    return built


@pytest.fixture(scope="session")
def venv_for(python_for, wheel_for, tmp_path_factory):
    """The `bin` of a venv with the "lowest" or the "newest" dependencies."""

    @cache
    def installed(dependencies, version):
        pins = lowest(REQUIRED) if dependencies == "lowest" else []
        return venv(python_for(version), tmp_path_factory.mktemp(dependencies), wheel_for(version), *pins)

    return installed


@pytest.fixture(scope="session")
def uv(python_for, tmp_path_factory):
    """The program uv."""
    return venv(python_for(PYTHONS[0]), tmp_path_factory.mktemp("uv"), "uv") / "uv"
