"""A run that checks nothing fails, and a release's passes hide no change. lint_test.py runs these tests."""

import contextlib
import io
import os
import unittest
from unittest import mock

import javascript_checks
import python_checks
import run
import tidy
from baseline_test import Repository
from result import Result

from harness import deps


def reported(results):
    with contextlib.redirect_stdout(io.StringIO()) as output:
        return run.report(results), output.getvalue().splitlines()


class Verdicts(unittest.TestCase):
    def test_a_line_says_how_much_was_checked(self):
        self.assertEqual(reported([Result("a", [], 3), Result("b", [], 3, 0)]),
                         (0, ["ok    a (3 files)", "ok    b (3 files, 0 checked now)", "2 passed, 0 failed"]))

    def test_a_check_that_cannot_run_fails_only_in_ci(self):
        for ci, status in ("", 0), ("true", 1):
            with mock.patch.dict(os.environ, CI=ci):
                self.assertEqual(reported([Result("a", [], 1), Result("b", missing="no tool")])[0], status)

    def test_a_run_without_a_check_fails(self):
        self.assertEqual(reported([]), (1, ["FAIL  No check has such a name.", "0 passed, 1 failed"]))


class Passes(Repository):
    def setUp(self):
        super().setUp()
        for download in "venv", "npm_packages":
            self.enterContext(mock.patch.object(deps, download, side_effect=deps.Missing("it was asked for")))
        self.release({"tests/lint/layers.txt": "", python_checks.OLD: "old.py\n", "tests/lint/old_cpp.txt": "",
                      ".clang-tidy": "", "build/release/gen/proto/controller.pb.h": "",
                      "build/release/compile_commands.json": "[]"})

    def test_every_check_fails_if_it_selects_nothing(self):
        self.enterContext(mock.patch.dict(os.environ, CI="", MOLDAU_TESTS_CACHE=str(self.root / "build/cache")))
        for kind in "layers", "tidy", "format", "scripts", "vocabulary", "python", "javascript", "clang", "alone":
            status, lines = reported(run.results_of(kind, str(self.root), [], self.baseline()))
            self.assertEqual(status, 1, kind)
            self.assertRegex(lines[-1], "^0 passed", kind)

    def test_tools_are_installed_only_after_a_change_to_their_files(self):
        def needs_tools(module):
            return [bool(result.missing) for result in module.check(str(self.root), self.files(), self.baseline())]

        self.release({"old.py": "", "new.py": "", "gateway/console/static/a.js": "", "tests/console/b.mjs": ""})
        self.assertEqual(needs_tools(python_checks) + needs_tools(javascript_checks), [False] * 4)
        self.write({"tests/console/b.mjs": "1", python_checks.OLD: ""})
        self.assertEqual(needs_tools(python_checks) + needs_tools(javascript_checks), [True, True, True, False])
        self.write({"tests/lint/javascript/tsconfig.json": ""})
        self.assertEqual(needs_tools(javascript_checks), [True, True])

    def test_a_rule_checks_changed_files_and_all_files_once_it_changes_itself(self):
        def places():
            results = tidy.check(str(self.root), self.files(), self.baseline())
            return [line.split(":")[0] for result in results if "threads" in result.name for line in result.problems]

        self.release({"a/released.cc": "std::thread t;\n"})
        self.write({"a/added.cc": "std::thread t;\n"})
        self.assertEqual(places(), ["a/added.cc"])
        self.write({"tests/lint/tidy.py": ""})
        self.assertEqual(places(), ["a/added.cc", "a/released.cc"])
