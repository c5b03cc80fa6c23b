"""Asks git what has changed since a commit that passed the lint, so that the checks can leave out the rest."""

import fnmatch
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path


class Baseline:
    """Compares the work tree with `commit`. Everything counts as changed if git lacks it, as in a shallow clone, or if
    `everything` is to be checked."""

    def __init__(self, root: str, commit: str, everything: bool = False) -> None:
        self.root = root
        self.git = ["git", "-C", root, "-c", f"safe.directory={root}", "-c", "core.quotePath=false"]
        self.commit = self.ask("rev-parse", "--verify", "--quiet", commit + "^{commit}", check=False).strip()
        self.is_used = bool(self.commit) and not everything
        self.changed: set[str] = set()
        if self.is_used:
            self.changed.update(self.ask("diff", "--name-only", "--no-renames", self.commit, "--").splitlines())
            self.changed.update(self.ask("ls-files", "--others", "--exclude-standard").splitlines())

    def ask(self, *arguments: str, check: bool = True) -> str:
        command = [*self.git, *arguments]
        return subprocess.run(command, check=check, capture_output=True, text=True, errors="replace").stdout

    def is_same(self, paths: Iterable[str]) -> bool:
        return self.is_used and self.changed.isdisjoint(paths)

    def is_same_matching(self, *patterns: str) -> bool:
        """A file that was added or deleted is a change too. `*` also matches a slash."""
        return self.is_used and not any(fnmatch.filter(self.changed, pattern) for pattern in patterns)

    def text(self, path: str) -> str:
        """Returns a file as the commit has it, or nothing."""
        return self.ask("show", f"{self.commit}:{path}", check=False) if self.commit else ""

    def has_settings(self, script: str, settings: Iterable[str]) -> bool:
        """Returns whether a check's script had all these string literals. Its other edits void no pass."""
        text = self.text(script)
        return all(f'"{setting}"' in text for setting in settings)

    def exempt_files(self, listing: str) -> set[str]:
        """Returns the files that a list exempts from a check. One that has left the list counts as changed."""
        listed = set(Path(self.root, listing).read_text(encoding="utf-8").split())
        self.changed |= set(self.text(listing).split()) - listed
        return listed

    def new_lines(self) -> set[tuple[str, int]]:
        """Returns the lines of C++ that were written since the commit. There are none if git lacks it."""
        if not self.commit:
            return set()
        options = ["-M", "-l0", "-U0", "--no-color", "--no-ext-diff", "--dst-prefix=b/"]
        lines: set[tuple[str, int]] = set()
        path = ""
        for line in self.ask("diff", *options, self.commit, "--", "*.cc", "*.h").splitlines():
            if line.startswith("+++ "):
                path = line.removeprefix("+++ b/")
            elif hunk := re.match(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@", line):
                first, count = int(hunk[1]), int(hunk[2] or 1)
                lines.update((path, number) for number in range(first, first + count))
        return lines
