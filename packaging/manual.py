"""Generates the man pages and the shell completion from the programs' own output."""

import functools
import gzip
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from target import target_of

COMPLETION = {
    "bash": "bash-completion/completions/moldau",
    "zsh": "zsh/vendor-completions/_moldau",
    "fish": "fish/vendor_completions.d/moldau.fish",
}


@functools.cache
def said(program: Path, *words: str) -> str:
    return subprocess.check_output(target_of(program).command(program, *words), text=True, env={"HOME": "~"})


def helps(program: Path, *words: str) -> Iterator[tuple[str, str]]:
    """Finds each command below `words`, together with its --help."""
    text = said(program, *words, "--help")
    yield " ".join([program.name, *words]), text
    below = text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  ([a-z-]+)", below, re.M):
        yield from helps(program, *words, name)


def page(program: Path, version: str) -> str:
    lines = [f'.TH {program.name.upper()} 1 "" "Moldau {version}"']
    for command, text in helps(program):
        summary, _, rest = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").partition("\n")
        if command == program.name:
            lines += [".SH NAME", f"{command} \\- {summary}", ".SH SYNOPSIS"]
        else:
            lines += [f'.SH "{command}"', summary, ".PP"]
            rest = re.sub(r"\n+Common options:\n( .*\n)+", "\n", rest)
        lines += [".nf", *("\\&" + line for line in rest.strip().splitlines()), ".fi"]
    return "\n".join(lines) + "\n"


def files(binaries: Path, version: str) -> Iterator[tuple[str, bytes]]:
    """Returns the generated files by their paths below share/."""
    for name in ("moldau", "moldau-broker", "moldau-controller", "moldau-gateway"):
        yield f"man/man1/{name}.1.gz", gzip.compress(page(binaries / name, version).encode(), mtime=0)
    for shell, path in COMPLETION.items():
        yield path, said(binaries / "moldau", "completion", shell).encode()
