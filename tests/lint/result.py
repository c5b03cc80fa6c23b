"""What a check reports to run.py."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class Result:
    name: str
    problems: Sequence[str] = ()
    covered: int = 0  # A check that covers nothing fails, because its selection is wrong.
    checked: int | None = None  # This is given if it needed to look at only some of them.
    unit: str = "file"
    missing: str = ""  # This says why the check could not run.

    def extent(self) -> str:
        covered = f"{self.covered} {self.unit}{'' if self.covered == 1 else 's'}"
        return covered if self.checked in (None, self.covered) else f"{covered}, {self.checked} checked now"
