"""Finds things in the source tree."""

import importlib
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


def import_script(path: str) -> Any:
    """Imports a script that is in no test package, such as a generator. It may import the scripts next to it."""
    script = ROOT / path
    if str(script.parent) not in sys.path:
        sys.path.append(str(script.parent))
    return importlib.import_module(script.stem)
