"""The vocabulary check finds private words in messages, and nowhere else."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import vocabulary


class Vocabulary(unittest.TestCase):
    def found(self, source):
        return list(vocabulary.problems_in("a.cc", source))

    def test_names_the_line_the_word_and_the_usual_one(self):
        self.assertEqual(self.found('\nf("it is made anew");'), ['a.cc:2: "anew" is a private word; write: again'])

    def test_reads_joined_raw_and_escaped_literals(self):
        for source in ('"it is passed "\n    "over"', 'R"(no such door)"', '"a\\nLogin failed"', "'\"' + \"a door\""):
            self.assertEqual(len(self.found(source)), 1, source)

    def test_leaves_comments_names_and_usual_terms_alone(self):
        for source in (
            '// "made anew"\nint door;',
            '"authority"',
            '"set moldau.login.timeout.ms or spec.rights.deny"',
            '"the high watermark of a dashboard"',
            '"a certificate authority"',
            '"login failed"',
        ):
            self.assertEqual(self.found(source), [], source)


if __name__ == "__main__":
    unittest.main()
