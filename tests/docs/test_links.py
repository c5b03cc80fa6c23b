"""Checks that links, anchors and named files exist, in the pages and in the messages and comments of the source."""

import os
import re
import subprocess

from docs.pages import Page
from harness.tree import ROOT

SOURCE_NAME = re.compile(r"[\w/]+\.(?:h|cc|py|proto)")
PLACEHOLDERS = {"thing.h", "thing.cc", "thing_test.cc"}


def tracked_files():
    """Returns the files of the repository. A copy without git has no ignored files other than build output."""
    command = ["git", "-c", f"safe.directory={ROOT}", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    if result.returncode == 0:
        return [name for name in result.stdout.split("\0") if (ROOT / name).is_file()]
    return [str(path.relative_to(ROOT)) for top in ROOT.iterdir() if top.name != "build"
            for path in [top, *top.rglob("*")] if path.is_file()]


def missing(path, anchor):
    """Returns what is wrong with a target, or None."""
    if not (ROOT / path).exists():
        return f"{path} does not exist"
    if anchor and path.endswith(".md") and anchor not in Page(path).anchors():
        return f"{path} has no heading #{anchor}"
    return None


def targets(page):
    """Finds the position, the path from the root and the anchor of each link within the repository."""
    for match in re.finditer(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)", page.without_code()):
        path = os.path.normpath(os.path.join(os.path.dirname(page.name), match[1])) if match[1] else page.name
        yield match.start(), path, match[2]


def broken_links(page):
    return [f"{page.place(at)}: {wrong}" for at, path, anchor in targets(page) if (wrong := missing(path, anchor))]


def unreachable(pages):
    """Finds the pages to which no chain of links leads from the README. A link to a folder reaches its pages."""
    reached, waiting = set(), ["README.md"]
    while waiting:
        name = waiting.pop()
        for page in pages:
            if name in (page.name, os.path.dirname(page.name)) and page.name not in reached:
                reached.add(page.name)
                waiting += [path for _, path, _ in targets(page)]
    return [f"{page.name}: no link leads here" for page in pages if page.name not in reached]


def missing_files(page, files):
    """A path that begins with a top folder must exist, and any other source file's name must end some path."""
    tops = {name.split("/")[0] for name in files if "/" in name}
    problems = []
    for at, code in page.code():
        for word in re.split(r"[\s,;=()'\"]+", code):
            path = word.removeprefix("./").split("#")[0].rstrip(".:")
            if SOURCE_NAME.fullmatch(path) and path.split("/")[0] not in tops:
                found = path in PLACEHOLDERS or any(("/" + name).endswith("/" + path) for name in files)
            elif re.fullmatch(r"[\w.*/-]+/[\w.*/-]*", path) and path.split("/")[0] in tops:
                # `broker/1` names a node, not a file.
                found = bool(re.search(r"/(\d+|ID)$", path)) or any(ROOT.glob(path.rstrip("/")))
            else:
                continue
            if not found:
                problems.append(f"{page.place(at)}: {path} does not exist")
    return problems


def missing_pages(name, text):
    """Finds the missing pages that a source file names. Compatibility tests also name pages of earlier releases."""
    if name.startswith(("README.md", "docs/", "tests/docs/", "tests/compat/")):
        return []
    return [f"{name}: {wrong}" for path, anchor in re.findall(r"\b(docs/[\w/.-]+\.md)(?:#([\w-]+))?", text)
            if (wrong := missing(path, anchor))]
