"""Decides which sources are compiled together. A batch holds sources of one CMakeLists.txt, no two of which define the
same private name. Prints lines of CMake: `set(moldau_batch_PATH NAME)`. A source without a line is compiled alone.
A source with seeded defects also gets `set(moldau_defects_PATH ON)`, because its batch is compiled a second time.

usage: batches.py SOURCE..."""

import functools
import os
import re
import sys

# Larger batches make a first build faster, and smaller ones a build after an edit.
SIZE = 16
PROGRAM_SIZE = 32  # This is for what `./dev up` builds.
# Sources with seeded defects get their own batch if that keeps at least so many others from being compiled twice.
SEPARATED_MIN = 8
# clang-format puts no comment after a namespace of one line.
PRIVATE = re.compile(r"^namespace \{$(\n[^\n]*\n(?=\}$)|.*?(?=^\}  // namespace$))", re.S | re.M)
# What begins a line there defines: a type, an alias, a constant or a function.
NAMES = (
    re.compile(r"^(?:template <[^\n]*> ?)?(?:class|struct|enum class|enum) (\w+)", re.M),
    re.compile(r"^using (\w+) =", re.M),
    re.compile(r"^(?![ }/#]|using |namespace |return )[^\n;({=]*?\b(\w+)(?:\[\w*\])?(?: = |\{|;|\()", re.M),
)


def names(text: str) -> set[str]:
    return {name for pattern in NAMES for name in pattern.findall(text) if not name.isupper()}  # TEST is a macro


@functools.cache
def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def own_names(path: str) -> set[str]:
    return set().union(*(names(part) for part in PRIVATE.findall(read(path))))


def has_defects(path: str) -> bool:
    """Templates with seeded defects are in headers named *_impl.h. If one is missed here, its defect is not found."""
    return "MUTANT(" in read(path) or '_impl.h"' in read(path)


def names_of_headers(folder: str) -> set[str]:
    found: set[str] = set()
    for name in os.listdir(folder):
        if name.endswith(".h"):
            with open(os.path.join(folder, name), encoding="utf-8") as file:
                found |= names(file.read())
    return found


def batches(names_of: dict[str, set[str]], size: int) -> list[list[str]]:
    """Each source goes into the first batch that has room and none of its names."""
    made: list[tuple[list[str], set[str]]] = []
    for source, own in names_of.items():
        for members, taken in made:
            if len(members) < size and not own & taken:
                break
        else:
            members, taken = [], set()
            made.append((members, taken))
        members.append(source)
        taken |= own
    return [members for members, _ in made]


def owner_of(path: str) -> str:
    """Returns the nearest folder with a CMakeLists.txt. Subfolders share its batches, so that they cost no time."""
    folder = os.path.dirname(path)
    while not os.path.exists(os.path.join(folder, "CMakeLists.txt")) and folder != os.path.dirname(folder):
        folder = os.path.dirname(folder)
    return folder


def plan(paths: list[str], size: int, program_size: int | None = None) -> list[list[str]]:
    """Returns batches that hold each source once. Tests and other sources do not share a batch."""
    folders: dict[str, list[str]] = {}
    for path in sorted(paths):
        folders.setdefault(owner_of(path), []).append(path)
    made = []
    for folder, sources in folders.items():
        public = set().union(*map(names_of_headers, {folder, *map(os.path.dirname, sources)}))
        names_of = {path: own for path in sources if not (own := own_names(path)) & public}
        tests = {path: own for path, own in names_of.items() if path.endswith("_test.cc")}
        rest = {path: own for path, own in names_of.items() if path not in tests}
        is_program = not os.path.relpath(folder).startswith(("tests", "operator"))
        twice = {path: own for path, own in rest.items() if program_size and is_program and has_defects(path)}
        if len(rest) - len(twice) >= SEPARATED_MIN:
            made += batches(twice, PROGRAM_SIZE)
            rest = {path: own for path, own in rest.items() if path not in twice}
        made += batches(rest, program_size if is_program and program_size else size) + batches(tests, size)
        made += [[path] for path in sources if path not in names_of]
    return made


def main() -> None:
    # A batch is named after its first source, so that a change in one folder renames no batch of another.
    for members in plan(sys.argv[1:], SIZE, PROGRAM_SIZE):
        name = os.path.relpath(members[0], owner_of(members[0])).removesuffix(".cc").replace("/", "_")
        for path in members if len(members) > 1 else []:
            print(f"set(moldau_batch_{path} {name})")
        for path in filter(has_defects, members):
            print(f"set(moldau_defects_{path} ON)")


if __name__ == "__main__":
    main()
