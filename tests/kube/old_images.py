"""Builds the image of the first release under two names. Unlike the last one, it is sure to have an older feature
version than this tree."""

import os

from harness import releases
from harness.tree import import_script

LAST, UNSEEN = "localhost/moldau:last", "localhost/moldau:unseen"


def build(folder: str) -> list[str]:
    """Returns the paths of the archives."""
    paths = [os.path.join(folder, name) for name in ("last.tar", "unseen.tar")]
    for path, name in zip(paths, (LAST, UNSEEN), strict=True):
        import_script("operator/image/image.py").build(releases.programs_of(releases.RELEASED[0]), path, name)
    return paths
