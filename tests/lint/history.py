"""Asks git which C++ files and lines are new since the first release, and which files changed last."""

import re
import subprocess

FIRST_RELEASE = "50d14e5"
COMMITS_MAX = 100


class History:
    """`files` are the files of the work tree. A file that git does not track yet counts as new and as changed."""

    def __init__(self, root: str, files: list[str], release: str = FIRST_RELEASE) -> None:
        self.git = ["git", "-C", root, "-c", f"safe.directory={root}"]
        self.code = {path for path in files if path.endswith((".cc", ".h")) and "testdata/" not in path}
        has_release = subprocess.run([*self.git, "merge-base", "--is-ancestor", release, "HEAD"], capture_output=True)
        # A shallow clone may lack the release. It is compared with its oldest commit.
        self.base = release if has_release.returncode == 0 else self.ask("rev-list", "HEAD")[-1]
        self.untracked = self.ask("ls-files", "--others", "--exclude-standard")

    def ask(self, *arguments: str) -> list[str]:
        result = subprocess.run([*self.git, *arguments], check=True, capture_output=True, text=True, errors="replace")
        return result.stdout.splitlines()

    def difference(self, *options: str) -> list[str]:
        return self.ask("diff", "-M", "-l0", "--no-color", "--no-ext-diff", *options, self.base, "--", "*.cc", "*.h")

    def new_files(self) -> set[str]:
        """A file that was moved is not new, unless more than half of it was rewritten."""
        return self.code & {*self.difference("--name-only", "--diff-filter=A"), *self.untracked}

    def new_lines(self) -> set[tuple[str, int]]:
        lines: set[tuple[str, int]] = set()
        path = ""
        for line in self.difference("-U0", "--dst-prefix=b/"):
            if line.startswith("+++ "):
                path = line.removeprefix("+++ b/")
            elif hunk := re.match(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@", line):
                first, count = int(hunk[1]), int(hunk[2] or 1)
                lines.update((path, number) for number in range(first, first + count))
        return lines

    def changed_last(self, count: int) -> list[str]:
        """Returns all files with uncommitted changes, and then those of the newest commits, up to `count` in all."""
        uncommitted = [path for path in self.ask("diff", "--name-only", "HEAD") + self.untracked if path in self.code]
        committed = self.ask("log", f"-n{COMMITS_MAX}", "--pretty=format:", "--name-only", f"{self.base}..")
        changed = dict.fromkeys(uncommitted + [path for path in committed if path in self.code])
        return list(changed)[:max(count, len(uncommitted))]
