"""The checks that parse C++ find seeded mistakes in a small repository, and repeat no work."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import alone
import clang_tidy
from history import History
from tree import ROOT

UNUSED = "namespace far {{ struct {0} {{}}; }}\nusing far::{0};\n"
ENDLESS = "inline void {}() {{\n  int left = 1;\n  while (left > 0) {{}}\n}}\n"


class Repository(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, MOLDAU_TESTS_CACHE=str(self.root / "build/cache")))
        shutil.copy(Path(ROOT, ".clang-tidy"), self.root)
        self.git("init", "-q")
        self.commit({
            ".gitignore": "build\n",
            "build/release/gen/proto/controller.pb.h": "",
            "build/release/compile_commands.json": json.dumps([{"command": f"clang++ -I{self.root}"}]),
            "a/CMakeLists.txt": "",
            "a/old.h": "#pragma once\n" + ENDLESS.format("old"),
        })

    def git(self, *words):
        subprocess.run(["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=test@localhost",
                        "-c", "commit.gpgsign=false", *words], check=True)

    def commit(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)
        self.git("add", ".")
        self.git("commit", "-qm", "Change")

    def files(self):
        return [str(path.relative_to(self.root)) for path in self.root.glob("a/**/*.*")]

    def places(self, module, **options):
        (_, problems), = module.check(str(self.root), self.files(), **options)
        return [problem.split(": ")[0] for problem in problems]

    def test_findings_name_their_file_and_line(self):
        self.commit({"a/first.cc": '#include "a/old.h"\n#include "a/used.h"\n', "a/second.cc": UNUSED.format("B"),
                     "a/first_test.cc": "\n" + UNUSED.format("C"), "a/used.h": ENDLESS.format("used"),
                     "a/unused.h": ENDLESS.format("unused")})
        expected = ["a/first_test.cc:3", "a/second.cc:2", "a/unused.h:3", "a/used.h:3"]
        self.assertEqual(self.places(clang_tidy), expected)
        self.assertEqual(self.places(clang_tidy), expected, "a failure was recorded as a pass")

    def test_a_pass_holds_until_an_included_header_changes(self):
        self.commit({"a/new.cc": '#include "a/new.h"\n', "a/new.h": '#include "a/old.h"\n'})
        self.assertEqual(self.places(clang_tidy), [])
        with mock.patch.object(clang_tidy.Analysis, "run", side_effect=AssertionError("checked twice")):
            self.assertEqual(self.places(clang_tidy), [])
        self.commit({"a/old.h": (self.root / "a/old.h").read_text() + ENDLESS.format("added")})
        self.assertEqual(self.places(clang_tidy), ["a/old.h:8"])

    def test_sources_that_conflict_are_checked_apart(self):
        self.commit({"a/one.cc": "int main() {}\n", "a/two.cc": "int main() {}\n" + UNUSED.format("B")})
        self.assertEqual(self.places(clang_tidy), ["a/two.cc:3"])

    def test_a_moved_file_is_not_new(self):
        self.git("mv", "a/old.h", "a/moved.h")
        self.commit({"a/new.cc": "int value;\n"})
        (self.root / "a/untracked.cc").write_text("")
        self.assertEqual(History(str(self.root), self.files()).new_files(), {"a/new.cc", "a/untracked.cc"})

    def test_a_missing_include_is_found(self):
        self.commit({"a/one.cc": '#include "a/old.h"\n', "a/two.cc": "void call() { old(); }\n"})
        self.assertEqual(self.places(alone), ["a/two.cc"])
        with mock.patch.object(alone, "CHANGED_MAX", 0):
            self.assertEqual(self.places(alone), [])
            self.assertEqual(self.places(alone, everything=True), ["a/two.cc"])


if __name__ == "__main__":
    unittest.main()
