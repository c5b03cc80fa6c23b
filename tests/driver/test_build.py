"""Tests of the scripts in cmake/. `./dev test driver` runs them, each in a new folder."""

import fnmatch
import os
import shutil
import subprocess

from harness.checks import check, equal
from harness.deps import Missing
from harness.tree import ROOT, import_script

batches, progress = import_script("cmake/batches.py"), import_script("cmake/progress.py")


def test_every_pattern_of_the_data_path_matches_a_source(tree):
    """A renamed source would otherwise lose its optimization without notice."""
    sources = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "ls-files", "--cached", "--others",
                              "--exclude-standard", "*.cc"], cwd=ROOT, check=True, capture_output=True, text=True)
    names = [*sources.stdout.split(), "common/wire/batches/data_path.cc"]
    patterns = batches.Planner(str(tree), "", "").optimized
    equal([pattern for pattern in patterns if not fnmatch.filter(names, pattern)], [], "patterns without a source")


def test_only_the_data_path_keeps_the_options_of_the_preset(tree):
    hot, cold, test = (str(ROOT / "broker/api" / name) for name in ("records/produce.cc", "admin/quorum.cc",
                                                                    "table_test.cc"))
    equal(batches.Planner(str(tree), "-Oz", "-O0").batches_of([test, cold, hot], has_twin=False),
          [([hot], ""), ([test], "-O0"), ([cold], "-Oz")], "the batches")


def test_sources_with_the_same_private_name_are_kept_apart(tree):
    (tree / "CMakeLists.txt").touch()
    for name, private in {"a.cc": "kLimit", "b.cc": "kLimit", "c.cc": "kOther"}.items():
        (tree / name).write_text(f"namespace {{\n\nconstexpr int {private} = 1;\n\n}}  // namespace\n")
    planned = batches.plan([str(path) for path in tree.glob("*.cc")], 8)
    equal([[os.path.basename(path) for path in batch] for batch in planned], [["a.cc", "c.cc"], ["b.cc"]], "batches")


def test_a_batch_numbers_the_private_names_that_its_sources_share(tree):
    if not shutil.which("clang++-19"):
        raise Missing("clang++-19 is not installed")
    (tree / "CMakeLists.txt").touch()
    for value in 1, 2:
        (tree / f"{value}.cc").write_text(f"#include <cstdlib>\nnamespace app {{\nnamespace {{\n\n"
                                          f"constexpr int labs = {value};\nstatic_assert(labs == {value});\n\n"
                                          "}  // namespace\n}\n")
    (tree / "3.cc").write_text("#include <cstdlib>\nlong one = std::labs(-1);\n")
    [members] = batches.plan([str(path) for path in tree.glob("*.cc")], 8, renames=True)
    command = ["clang++-19", "-fsyntax-only", f"-I{ROOT}", batches.write_batch(str(tree), "app", members)]
    equal(subprocess.run(command, capture_output=True, text=True).stderr, "", "the compiler's errors")


def test_a_name_that_may_mean_something_else_gets_no_number(tree):
    """`split` is also a function of text.h, and a number would take that overload away from the source."""
    cases = {"": {"split"}, '#include "common/base/text.h"': set(), "int a = b.split;": set(),
             "int a = b->split;": set(), "int a = b::split;": set(), "TEST_F(split, Works) {}": set(),
             "#ifdef __x86_64__": set()}
    for number, (line, expected) in enumerate(cases.items()):
        source = tree / f"{number}.cc"
        source.write_text(f"{line}\nnamespace {{\n\nvoid split() {{}}\n\n}}  // namespace\n")
        equal(batches.renamable(str(source)), expected, f"the names beside '{line}'")
    (tree / "hook.cc").write_text("namespace {\n\nvoid to_json(Json& to, State from) {}\n\n}  // namespace\n")
    equal(batches.renamable(str(tree / "hook.cc")), set(), "the names of a library's hooks")


def test_the_estimate_weighs_what_is_left(tree):
    (tree / "a.cc").write_text("x" * 100_000)
    (tree / "built.o").touch()
    commands = "c++ -O2 -o fast.o -c a.cc\nc++ -O2 -Oz -o small.o -c a.cc\nc++ -o built.o -c a.cc\nc++ -o program a.o"
    weights = progress.missing_objects(commands, tree)
    equal(sorted(weights, key=weights.get), ["small.o", "fast.o"], "the missing objects, by weight")
    equal([progress.estimate(done, left, seconds=120) for done, left in ((1, 99), (25, 75), (90, 10), (100, 0))],
          ["", ", about 6 min left", ", less than 1 min left", ""], "the estimates")


def test_a_changed_header_replaces_the_precompiled_one(tree):
    """The header gets an older time, as the files of a package do when it is upgraded."""
    if not shutil.which("clang++-19"):
        raise Missing("clang++-19 is not installed")
    build = tree / "build"
    for folder in tree / "cmake", build / "gen":
        folder.mkdir(parents=True)
    shutil.copy(ROOT / "cmake/precompiled.sh", tree / "cmake")
    (tree / "cmake/precompiled.h").write_text("#include <value.h>\n")
    os.utime(tree / "cmake/precompiled.h", (1000, 1000))
    (build / "build.ninja").touch()

    def compiles(value, expected, *sections):
        (build / "gen/value.h").write_text(f"#pragma once\nconstexpr int kValue = {value};\n")
        os.utime(build / "gen/value.h", (1000 - value, 1000 - value))
        (build / "a.cc").write_text(f"#include <value.h>\nstatic_assert(kValue == {expected});\n")
        command = [tree / "cmake/precompiled.sh", "clang++-19", "-pthread", "-isystem", "gen", "-MD", "-c", "a.cc"]
        return subprocess.run([*command, *sections], cwd=build, capture_output=True).returncode == 0

    check(compiles(1, 1) and list(build.glob("precompiled/*.pch")), "no header was precompiled")
    equal([compiles(2, 2), compiles(2, 2), compiles(2, 1)], [True, True, False], "which sources compile")
    more = "-DMOLDAU_PRECOMPILE_MORE"
    equal([compiles(3, 3, more), compiles(3, 3, more), compiles(4, 4), compiles(4, 4), compiles(4, 3, more),
           compiles(4, 4, more)], [True, True, True, True, False, True], "which sources compile with a section")
    equal(len(list(build.glob("precompiled/*.pch"))), 2, "the number of precompiled headers")
    check("value.h" in (build / "a.d").read_text(), "Ninja and ccache do not learn of a precompiled input")

    shutil.rmtree(build / "precompiled")
    editing = tree / "editing-clang++"
    editing.write_text(f'#!/bin/sh\nclang++-19 "$@" && touch {tree}/edited.h\n')
    editing.chmod(0o755)
    subprocess.run([tree / "cmake/precompiled.sh", editing, "-pthread", "-isystem", "gen", "-c", "a.cc"], cwd=build,
                   check=True)
    equal(list(build.glob("precompiled/*.pch")), [], "the headers that were precompiled during an edit")
