"""A small repository shows which files count as changed since a release. lint_test.py runs these tests."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from baseline import Baseline
from compiling import Sources


class Repository(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.git("init", "-q")
        self.write({".gitignore": "build\n"})

    def git(self, *words):
        return subprocess.check_output(["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=a@localhost",
                                        "-c", "commit.gpgsign=false", *words], text=True)

    def write(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)

    def commit(self, files):
        self.write(files)
        self.git("add", ".")
        self.git("commit", "-qm", "Change")

    def release(self, files):
        self.commit(files)
        self.released = self.git("rev-parse", "HEAD").strip()

    def baseline(self, **options):
        return Baseline(str(self.root), self.released, **options)

    def files(self):
        return self.git("ls-files", "--cached", "--others", "--exclude-standard").splitlines()


class Changes(Repository):
    def test_committed_edited_moved_and_untracked_files_have_changed(self):
        self.release({"same.h": "1", "committed.h": "2", "edited.h": "3", "a/before.h": "4"})
        self.git("mv", "a/before.h", "after.h")
        self.commit({"committed.h": "5"})
        self.write({"edited.h": "6", "untracked.h": ""})
        baseline = self.baseline()
        self.assertEqual([path for path in self.files() if baseline.is_same([path])], [".gitignore", "same.h"])
        self.assertFalse(baseline.is_same_matching("a/*"))
        self.assertTrue(baseline.is_same_matching("*.py"))

    def test_nothing_has_passed_without_the_commit_or_when_all_is_asked_for(self):
        self.release({"same.h": ""})
        for baseline in Baseline(str(self.root), "1234567"), self.baseline(everything=True):
            self.assertFalse(baseline.is_same(["same.h"]))
            self.assertFalse(baseline.is_same_matching("*.py"))


class Generated(Repository):
    def test_a_generated_header_changes_with_its_own_inputs(self):
        headers = {"fetch.cc": "common/wire/msg/fetch_request.h", "produce.cc": "common/wire/msg/produce_response.h",
                   "link.cc": "proto/link.pb.h", "tier.cc": "proto/tier.pb.h", "unknown.cc": "other/made.h"}
        affected_by = {"common/wire/schema/api/01_fetch.txt": {"fetch.cc"}, "proto/tier.proto": {"tier.cc"},
                       "common/wire/schema/api/00_produce.txt": {"produce.cc"}, "proto/records.proto": {"link.cc"},
                       "common/wire/cpp.py": {"fetch.cc", "produce.cc"}, "README.md": set()}
        self.write({f"build/gen/{header}": "" for header in [*headers.values(), "proto/records.pb.h"]})
        self.write({"build/compile_commands.json": "[]", "build/gen/proto/link.pb.h": '#include "proto/records.pb.h"'})
        self.write({path: f'#include "{header}"' for path, header in headers.items()})
        self.release(dict.fromkeys(affected_by, ""))
        sources = Sources(str(self.root), str(self.root / "build"))
        self.assertEqual(sources.affected(set(headers), self.baseline()), set())
        for path, expected in affected_by.items():
            self.write({path: "changed"})
            self.assertEqual(sources.affected(set(headers), self.baseline()), expected | {"unknown.cc"}, path)
            self.write({path: ""})
