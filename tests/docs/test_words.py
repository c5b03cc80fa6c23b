"""Finds words that Kafka and Kubernetes users would not search for. Names in code spans are exempt."""

import re

from harness.tree import import_script

PRIVATE_WORDS = import_script("tests/lint/vocabulary.py").PRIVATE_WORDS

# The manual avoids these as well as the words that the programs' messages avoid.
INSTEAD = PRIVATE_WORDS | {
    r"unlock\w*|(?:lock|locks|locking) (?:a|the|this) cluster|(?:cluster|node) is locked": "secured, enable security",
    r"(?:newest|new|later) level|level [1-9](?! of)": "feature version",
    r"a look|looks at resources": "a reconcile",
    r"(?:its|their) claims?": "PVC",
    r"stands? in(?! line| for| the way)": "is in",
    r"ends? with [01]": "exits with status",
}
# A word in parentheses of its own is the value of a label.
PATTERNS = [(re.compile(rf"(?<![\w./-])(?!(?<=\()\w+\))(?:{pattern})(?![\w/=-]|\.\w)", re.I), usual)
            for pattern, usual in INSTEAD.items()]


def private_words(page):
    text = re.sub(r"\]\([^)]*\)", lambda match: " " * len(match[0]), page.without_code()).replace("\n", " ")
    return [f'{page.place(match.start())}: "{match[0]}": write "{usual}"'
            for pattern, usual in PATTERNS for match in pattern.finditer(text)]
