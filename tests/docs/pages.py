"""Reads the project's Markdown pages: headings, prose, code, and the steps that tests run.

A step is a block fenced as `sh test`. A `text` block that follows it directly is the output that the page promises."""

import itertools
import re
import textwrap
from dataclasses import dataclass
from pathlib import Path

from harness.tree import ROOT

FENCED = re.compile(r"^ *```(.*)\n((?:.*\n)*?) *```$", re.M)
INDENTED = re.compile(r"(?<=\n\n)(?: {4}.*\n|\n(?= {4}))+")


@dataclass(frozen=True)
class Block:
    info: str  # This follows the opening fence, and is empty for an indented block.
    text: str
    start: int
    end: int


@dataclass(frozen=True)
class Step:
    place: str
    script: str
    output: str | None


def blanked(text: str, blocks: list[Block]) -> str:
    """Returns the text with NUL in place of the blocks, so that positions and line numbers stay."""
    for block in blocks:
        text = text[:block.start] + re.sub(r"[^\n]", "\0", text[block.start:block.end]) + text[block.end:]
    return text


class Page:
    def __init__(self, name: str | Path, text: str | None = None) -> None:
        self.name = str(name)
        self.text = (ROOT / name).read_text() if text is None else text
        fenced = [Block(m[1].strip(), textwrap.dedent(m[2]), *m.span()) for m in FENCED.finditer(self.text)]
        indented = [Block("", textwrap.dedent(m[0]), *m.span()) for m in INDENTED.finditer(blanked(self.text, fenced))]
        self.blocks = sorted(fenced + indented, key=lambda block: block.start)
        self.prose = blanked(self.text, self.blocks).replace("\0", " ")

    def place(self, position: int) -> str:
        return f"{self.name}:{self.text.count(chr(10), 0, position) + 1}"

    def spans(self) -> list[tuple[int, str]]:
        """Returns the position and text of each piece of inline code."""
        return [(m.start(), " ".join(m[1].split())) for m in re.finditer(r"`([^`]+)`", self.prose)]

    def without_code(self) -> str:
        """Returns the prose with spaces in place of inline code."""
        return re.sub(r"`[^`]+`", lambda match: " " * len(match[0]), self.prose)

    def code(self) -> list[tuple[int, str]]:
        """Returns the position and text of all code, inline or in blocks, without sample output."""
        return self.spans() + [(block.start, block.text) for block in self.blocks if block.info != "text"]

    def anchors(self) -> list[str]:
        """Returns the anchors of the headings, as GitHub derives them."""
        found: list[str] = []
        for heading in re.findall(r"^#+ (.*)", self.prose, re.M):
            anchor = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
            found.append(anchor if anchor not in found else f"{anchor}-{found.count(anchor)}")
        return found

    def steps(self) -> list[Step]:
        steps = []
        for block, following in itertools.zip_longest(self.blocks, self.blocks[1:]):
            if block.info == "sh test":
                shown = following and following.info == "text" and not self.text[block.end:following.start].strip()
                steps.append(Step(self.place(block.start), block.text, following.text if shown else None))
        return steps


def all_pages() -> list[Page]:
    paths = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md")), *sorted(ROOT.glob("examples/README.md"))]
    return [Page(path.relative_to(ROOT)) for path in paths]


def shows(promised: str, printed: str) -> bool:
    """Returns whether the output matches the page. Spacing and ages may differ, and `...` stands for any text."""
    def plain(text: str) -> str:
        return re.sub(r"\b(?:\d+[hms])+\b", "AGE", " ".join(text.split()))
    pattern = ".*".join(re.escape(part.strip()) for part in plain(promised).split("..."))
    return re.fullmatch(pattern, plain(printed)) is not None
