"""Plans for random sets of includes give no file a header that it lacks. lint_test.py runs these tests."""

import random
import unittest

from precompiling import plan


class Plan(unittest.TestCase):
    def test_each_file_is_in_one_group_and_includes_all_of_its_headers(self):
        draw = random.Random(1)
        headers = [f'"{number}.h"' for number in range(8)] + ["<vector>", "<gtest/gtest.h>"]
        for count in 0, 1, 5, 200:
            headers_of = {file: frozenset(draw.sample(headers, draw.randrange(10))) for file in range(count)}
            groups = plan(headers_of)
            self.assertEqual(sorted(file for _, files in groups for file in files), list(headers_of))
            self.assertTrue(all(shared <= headers_of[file] for shared, files in groups for file in files))

    def test_a_file_without_includes_does_not_keep_the_others_from_sharing(self):
        heavy = frozenset(["<gtest/gtest.h>", "<vector>"])
        groups = plan({"empty": frozenset(), **dict.fromkeys("abcd", heavy)})
        self.assertEqual(groups, [(heavy, list("abcd")), (frozenset(), ["empty"])])
