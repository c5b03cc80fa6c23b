"""Decides which sources are compiled together, and with which options. A batch holds sources of one target that have
the same options. A private name that another source of the batch also uses gets a number; where that is not safe, the
two sources are kept apart. Writes the batches, and prints lines of CMake.

usage: batches.py BUILD_FOLDER COLD_OPTIONS TEST_OPTIONS [PATTERN...] <TARGETS

Each line of TARGETS has a target, its build folder, the name of its copy with seeded defects if it has one, and its
sources, with semicolons between them. TEST_OPTIONS are for sources that use GoogleTest, and COLD_OPTIONS for the others
that are not on the data path and match no PATTERN."""

import collections
import fnmatch
import functools
import math
import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# Larger batches make a first build faster, and smaller ones a build after an edit.
SIZE = 64
# Sources with seeded defects get their own batch if that keeps at least so many others from being compiled twice.
SEPARATED_MIN = 12
# A batch gets a section of precompiled.h if it includes one of these headers.
SECTIONS = {"MOLDAU_PRECOMPILE_TESTS": {"gtest/gtest.h", "gmock/gmock.h"},
            "MOLDAU_PRECOMPILE_CLUSTER": {"proto/records.pb.h", "proto/controller.pb.h", "common/client/client.h",
                                          "broker/partition/partition.h"},
            "MOLDAU_PRECOMPILE_BROKER": {"broker/partition/partition.h"},
            "MOLDAU_PRECOMPILE_GROUPS": {"broker/group/group_coordinator.h"},
            "MOLDAU_PRECOMPILE_COORDINATORS": {"broker/coordination/group_coordinators.h"},
            "MOLDAU_PRECOMPILE_GATEWAY": {"gateway/api/router.h"},
            "MOLDAU_PRECOMPILE_OPERATOR": {"operator/plan/cluster/cluster.h"}}
INCLUDE = re.compile(r'^#include [<"]([^">]+)', re.M)
# clang-format puts no comment after a namespace of one line.
PRIVATE = re.compile(r"^namespace \{$(\n[^\n]*\n(?=\}$)|.*?(?=^\}  // namespace$))", re.S | re.M)
# What begins a line there defines: a type, an alias, a constant or a function.
NAMES = (
    re.compile(r"^(?:template <[^\n]*> ?)?(?:class|struct|enum class|enum) (\w+)", re.M),
    re.compile(r"^using (\w+) =", re.M),
    re.compile(r"^(?![ }/#]|using |namespace |return |static_assert)[^\n;({=]*?\b(\w+)(?:\[\w*\])?(?: = |[{;(])", re.M),
)
# Libraries and the language find functions of these names by their arguments, and use a default if there is none.
HOOKS = {"to_json", "from_json", "PrintTo", "showValue", "format_as", "hash_value", "make_error_code", "swap",
         "iter_move", "iter_swap", "begin", "end", "rbegin", "rend", "size", "get"}
# A private name cannot collide with comments, literals, scoped enumerators, qualified names or a last argument.
WORD = re.compile(r"""//.*|'\\?.'|"(?:\\.|[^"\\\n])*"|enum class (\w+)[^{;]*\{[^}]*\}|(?:\b\.|::)\w+| \w+\)|(\w+)""")


def names(text: str) -> set[str]:
    return {name for pattern in NAMES for name in pattern.findall(text) if not name.isupper()}  # TEST is a macro


@functools.cache
def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


@functools.cache
def own_names(path: str) -> set[str]:
    return set().union(*(names(part) for part in PRIVATE.findall(read(path))))


def has_defects(path: str) -> bool:
    """Templates with seeded defects are in headers named *_impl.h. If one is missed here, its defect is not found."""
    return "MUTANT(" in read(path) or '_impl.h"' in read(path)


@functools.cache
def includes(path: str) -> frozenset[str]:
    """Returns what the file includes, directly or through the headers of the tree."""
    direct = INCLUDE.findall(read(path)) if os.path.isfile(path) else []
    return frozenset(direct).union(*(includes(str(ROOT / header)) for header in direct))


@functools.cache
def words(path: str) -> frozenset[str]:
    return frozenset(map("".join, set(WORD.findall(read(path)))) if os.path.isfile(path) else [])


@functools.cache
def words_of_headers(path: str) -> frozenset[str]:
    return frozenset().union(*(words(f"{ROOT}/{header}") for header in includes(path)))


@functools.cache
def renamable(path: str) -> set[str]:
    """Returns the private names that mean nothing else in the source, so that a macro can replace them."""
    if re.search(r"^#(?!include)", read(path), re.M):  # The batch could not include its headers beforehand.
        return set()
    qualified = re.findall(r"(?:\.|->|::|^\w*TEST\w*\((?:\w+, (?=\w+,))?)(\w+)", read(path), re.M)
    return own_names(path) - words_of_headers(path) - set(qualified) - HOOKS


def sections_of(paths: list[str]) -> list[str]:
    return [name for name, headers in SECTIONS.items() if any(headers & includes(path) for path in paths)]


@functools.cache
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


def plan(paths: list[str], size: int, renames: bool = False) -> list[list[str]]:
    """Returns batches that hold each source once. Tests and other sources do not share a batch."""
    folders: dict[tuple[str, bool], list[str]] = {}
    for path in sorted(paths):
        folders.setdefault((owner_of(path), path.endswith("_test.cc")), []).append(path)
    made = []
    for (folder, _), sources in folders.items():
        public = set().union(*map(names_of_headers, {folder, *map(os.path.dirname, sources)}))
        kept = {path: own_names(path) - (renamable(path) if renames else set()) for path in sources}
        names_of = {path: own for path, own in kept.items() if not own & public}
        even_size = math.ceil(len(sources) / math.ceil(len(sources) / size))
        made += batches(names_of, even_size) + [[path] for path in sources if path not in names_of]
    return made


class Planner:
    def __init__(self, build: str, cold_options: str, test_options: str, *patterns: str) -> None:
        self.build, self.cold_options, self.test_options = build, cold_options, test_options
        lines = read(str(ROOT / "cmake/data_path.txt")).splitlines()
        self.optimized = [*patterns, *(line for line in lines if line and not line.startswith("#"))]

    def is_generated(self, path: str) -> bool:
        return path.startswith(self.build + "/")

    def options_of(self, path: str) -> str:
        if not self.is_generated(path) and "MOLDAU_PRECOMPILE_TESTS" in sections_of([path]):
            return self.test_options
        name = os.path.relpath(path, self.build if self.is_generated(path) else ROOT)
        return "" if any(fnmatch.fnmatchcase(name, pattern) for pattern in self.optimized) else self.cold_options

    def batches_of(self, sources: list[str], has_twin: bool) -> list[tuple[list[str], str]]:
        """Returns each batch with its options. The data path comes first."""
        made = []
        options_of = {path: self.options_of(path) for path in sources}
        for options in sorted(set(options_of.values())):
            alike = [path for path in sources if options_of[path] == options]
            twice = [path for path in alike if has_twin and has_defects(path)]
            groups = [twice, sorted(set(alike) - set(twice))] if len(alike) - len(twice) >= SEPARATED_MIN else [alike]
            made += [(members, options) for group in groups for members in plan(group, SIZE, renames=True)]
        return made

    def print_target(self, target: str, folder: str, twin: str, *sources: str) -> None:
        generated = [path for path in sources if self.is_generated(path)]
        planned = self.batches_of([os.path.normpath(path) for path in sources if path not in generated], bool(twin))
        units = [(write_batch(folder, target, members), options, sections_of(members)) for members, options in planned]
        print_units(target, units + [(path, self.options_of(path), []) for path in generated])
        if twin:
            print_units(twin, [(write_batch(folder, twin, members), self.cold_options, sections_of(members))
                               for members, _ in planned if any(map(has_defects, members))])


def batch_lines(members: list[str]) -> list[str]:
    private = set().union(*map(renamable, members))
    users = collections.Counter(name for member in members
                                for name in private & words(member) | private & words_of_headers(member))
    lines = []
    for number, member in enumerate(members):
        if shared := sorted(name for name in renamable(member) if users[name] > 1):
            lines += re.findall(r"^#include .*", read(member), re.M)  # The macros must not reach into headers.
        lines += [*(f"#define {name} {name}_{number}" for name in shared),
                  f'#include "{os.path.relpath(member, ROOT)}"', *(f"#undef {name}" for name in shared)]
    return lines


def write_batch(folder: str, target: str, members: list[str]) -> str:
    """The batch is named after its first source, so that a change renames few others. It names its sources by relative
    paths, unlike CMake's UNITY_BUILD, so that ccache can share the object between clones."""
    name = os.path.relpath(members[0], owner_of(members[0])).replace("/", "_")
    path = Path(folder, "batches", target, name)
    text = "".join(line + "\n" for line in batch_lines(members))
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return str(path)


def print_units(target: str, units: list[tuple[str, str, list[str]]]) -> None:
    print(f"set_property(TARGET {target} PROPERTY SOURCES", *(f'"{path}"' for path, _, _ in units), ")")
    for path, options, sections in units:
        print(f'set_property(SOURCE "{path}" TARGET_DIRECTORY {target} PROPERTY COMPILE_OPTIONS', options,
              *(f"-D{name}" for name in sections), ")")


if __name__ == "__main__":
    planner = Planner(*sys.argv[1:])
    for line in sys.stdin.read().splitlines():
        planner.print_target(*line.split(";"))
