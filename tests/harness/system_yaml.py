"""PyYAML, from the package python3-yaml if the running Python is not the distribution's and lacks its own."""

import importlib.util
import sys

if importlib.util.find_spec("yaml") is None:
    sys.path.append("/usr/lib/python3/dist-packages")

import yaml

__all__ = ["yaml"]
