"""Chooses the seeds of random tests."""

import os


def default_seed() -> int:
    """Returns MOLDAU_SEED if it is set, and otherwise a new seed. A test that fails must print its seed."""
    return int(os.environ.get("MOLDAU_SEED") or int.from_bytes(os.urandom(4), "big"))
