"""Pythons, a wheel and a venv, each made once for all tests."""

import sys
from functools import cache

import pytest
from support.installations import conda_python, venv, wheel
from support.requirements import find_python


@pytest.fixture(scope="session")
def python_for(tmp_path_factory):
    """The Python of a version: the machine's, or else that of conda-forge."""
    return cache(lambda version: find_python(version) or conda_python(version, tmp_path_factory.mktemp("conda")))


@pytest.fixture(scope="session")
def built_wheel(tmp_path_factory):
    return wheel(sys.executable, tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="session")
def programs(built_wheel, tmp_path_factory):
    """The `bin` of a venv with the wheel and the newest dependencies."""
    return venv(sys.executable, tmp_path_factory.mktemp("newest"), built_wheel)


@pytest.fixture(scope="session")
def uv(tmp_path_factory):
    """The program uv."""
    return venv(sys.executable, tmp_path_factory.mktemp("uv"), "uv") / "uv"
