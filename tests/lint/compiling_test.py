"""The checks that parse C++ find seeded mistakes in a small repository, and repeat no work."""

import contextlib
import json
import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).resolve().parents[1]))
import alone
import clang_tidy
import precompiling
from baseline_test import Repository
from tree import ROOT

UNUSED = "namespace far {{ struct {0} {{}}; }}\nusing far::{0};\n"
ENDLESS = "inline void {}() {{\n  int left = 1;\n  while (left > 0) {{}}\n}}\n"


class Compiling(Repository):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, MOLDAU_TESTS_CACHE=str(self.root / "build/cache")))
        self.release({
            ".clang-tidy": Path(ROOT, ".clang-tidy").read_text(),
            "tests/lint/alone.py": Path(alone.__file__).read_text(),
            clang_tidy.OLD: "a/old.h\n",
            "build/release/gen/proto/controller.pb.h": "",
            "build/release/compile_commands.json": json.dumps([{"command": f"clang++ -I{self.root}"}]),
            "a/CMakeLists.txt": "",
            "a/old.h": "#pragma once\n" + ENDLESS.format("old"),
        })

    def result(self, module, **options):
        result, = module.check(str(self.root), self.files(), self.baseline(**options))
        return result

    def places(self, module, **options):
        return [problem.split(": ")[0] for problem in self.result(module, **options).problems]

    def watch_precompiled(self):
        """Returns a list that gets the headers of each precompiled header that is made."""
        made, original = [], precompiling.precompiled

        @contextlib.contextmanager
        def precompiled(compiler, options, headers):
            with original(compiler, options, headers) as shared:
                made.extend([headers] if shared else [])
                yield shared
        self.enterContext(mock.patch.object(precompiling, "precompiled", precompiled))
        return made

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

    def test_what_the_release_had_is_checked_only_on_request(self):
        self.release({"a/one.cc": UNUSED.format("B"), "a/two.cc": "void call() { old(); }\n"})
        for module in clang_tidy, alone:
            result = self.result(module)
            self.assertEqual((result.problems, result.checked), ([], 0))
            self.assertTrue(result.covered)
        self.assertEqual(self.places(clang_tidy, everything=True), ["a/one.cc:2", "a/two.cc:1"])
        self.assertEqual(self.places(alone, everything=True), ["a/two.cc"])

    def test_a_shallow_clone_checks_every_new_file(self):
        self.release({"a/new.cc": '#include "a/old.h"\n' + UNUSED.format("B")})
        self.commit({"README.md": ""})
        with tempfile.TemporaryDirectory() as clone:
            self.git("clone", "-q", "--depth=1", self.root.as_uri(), clone)
            shutil.rmtree(self.root / ".git")
            shutil.move(Path(clone, ".git"), self.root)
        self.assertEqual(self.places(clang_tidy), ["a/new.cc:3"])

    def test_only_stricter_settings_void_the_passes_of_the_release(self):
        config = (self.root / ".clang-tidy").read_text()
        fewer = config.replace("  misc-unused-using-decls,\n", "")
        self.release({".clang-tidy": fewer, "a/new.cc": UNUSED.format("B"), "a/unused.cc": "void f(int a) {}\n"})
        self.commit({".clang-tidy": "# A comment.\n" + fewer.replace("  bugprone-unused-raii,\n", "")})
        self.assertEqual(self.result(clang_tidy).checked, 0)
        self.commit({".clang-tidy": config})
        self.assertEqual(self.places(clang_tidy), ["a/new.cc:2"])
        self.assertFalse(clang_tidy.finds_no_more(config + "\nCheckOptions: {a: b}\n", config))
        self.assertFalse(clang_tidy.finds_no_more(config.replace("  -*,\n", ""), config))
        with mock.patch.object(alone, "WARNINGS", [*alone.WARNINGS, "-Wunused-parameter"]):
            self.assertEqual(self.places(alone), ["a/unused.cc"])

    def test_a_file_that_leaves_the_list_of_old_files_is_checked(self):
        self.commit({clang_tidy.OLD: ""})
        self.assertEqual(self.places(clang_tidy), ["a/old.h:4"])

    def test_a_header_is_compiled_again_when_one_that_it_includes_changes(self):
        self.release({"a/inner.h": '#include "a/old.h"\n', "a/outer.h": '#include "a/inner.h"\nauto* call = old;\n'})
        self.commit({"a/inner.h": ""})
        self.assertEqual(self.places(alone), ["a/outer.h"])

    def test_a_precompiled_header_hides_no_finding_in_its_headers(self):
        made = self.watch_precompiled()
        self.commit({f"a/user{number}.cc": '#include "a/shared.h"\n' for number in range(4)} | {
            "a/shared.h": "#pragma once\n" + ENDLESS.format("shared") + "struct S {\n  S(int);\n  S() { S(1); }\n};\n"})
        with mock.patch.object(clang_tidy, "BATCH_SIZE", 1):
            self.assertEqual(set(self.places(clang_tidy)), {"a/shared.h:4", "a/shared.h:8"})
        self.assertEqual(made, [{'"a/shared.h"'}])

    def test_a_precompiled_header_hides_no_missing_include(self):
        made = self.watch_precompiled()
        call = "inline void call() { old(); }\n"
        self.commit({f"a/user{number}.cc": '#include "a/old.h"\n#include "a/lacking.h"\n' for number in range(4)} | {
            "a/lacking.h": "#pragma once\n" + call, "a/lacking.cc": call,
            "a/conditional.cc": '#if 0\n#include "a/old.h"\n#endif\n' + call})
        self.assertEqual(self.places(alone), ["a/conditional.cc", "a/lacking.cc", "a/lacking.h"])
        self.assertEqual(made, [{'"a/old.h"', '"a/lacking.h"'}])


if __name__ == "__main__":
    unittest.main()
