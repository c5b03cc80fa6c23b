"""Installs packages from conda-forge for this machine's architecture. `deps.conda_install` runs it with py-rattler.

usage: conda_install.py PREFIX CACHE PACKAGE..."""

import asyncio
import importlib
import sys
from pathlib import Path


async def install(prefix: str, cache: str, *packages: str) -> None:
    rattler = importlib.import_module("rattler")  # Only this script's own virtual environment has it.
    records = await rattler.solve(["conda-forge"], packages, gateway=rattler.Gateway(cache_dir=Path(cache)),
                                  virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, prefix, cache_dir=Path(cache), show_progress=False)


if __name__ == "__main__":
    asyncio.run(install(*sys.argv[1:]))
