"""Keeps private words out of the text that users read: the string literals of the product's C++ source.

Only words that are private wherever they stand are listed. Names that users already rely on (config keys, CRD
fields, flags, metrics, JSON fields) are not checked: they have no space, or are joined to a name by `.`, `_` or `-`."""

import os
import re
from collections.abc import Iterator

from result import Result

PRODUCT = ("broker/", "cli/", "common/", "controller/", "operator/")
NOT_PRODUCT = re.compile(r"_test\.cc$|_fuzz\.cc$|/test_[^/]*$|/random_cluster[^/]*$")

# A pattern, and what to write instead.
PRIVATE_WORDS = {
    "anew": "again",
    "pass(?:ed|es) over": "ignored, skipped",
    "the medium": "the disk",
    "doors?": "listener",
    "patience": "timeout",
    "diag": "log",
    "seams?": "I/O interface",
    "boards?": "dashboard",
    "mend(?:s|ed)?": "repair",
    "ail(?:s|ing)": "is unhealthy",
    "out of service": "offline",
    "stable end": "last stable offset",
    "(?<!high )watermark": "high watermark",
    "(?<!certificate )authorit(?:y|ies)": "CA",
    "logins?|(?:log|logs|logged) in(?! [a-z{])": "authentication, authenticate",
    "rights": "ACLs, permissions",
    "(?:locked|open) cluster": "secured cluster, unsecured cluster",
    r"(?:at|needs|finalized?|knows) levels?|level [0-9] of": "feature version",
}
RULES = [(re.compile(rf"(?<![\w./-])(?:{words})(?![\w-]|\.\w)", re.I), usual) for words, usual in PRIVATE_WORDS.items()]

# Literals that programs match or that name a field, by the start of their text.
KEPT = (
    "login failed",  # an event of the audit log
    "the broker's release knows levels up to ",  # operators of every release parse it
    "conflicts with authority.",
    "Days until a certificate expires: a Cluster's CA (authority)",  # a label's value
)

STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(
    r"//[^\n]*|/\*.*?\*/"
    r'|R"(?P<mark>\w*)\((?P<raw>.*?)\)(?P=mark)"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'"
    rf"|(?P<plain>{STRING}(?:\s*{STRING})*)",
    re.S,
)


def literals(source: str) -> Iterator[tuple[int, str]]:
    """The offset and the text of each string literal. Adjacent ones are joined, as the compiler joins them."""
    for token in TOKEN.finditer(source):
        if token["plain"]:
            text = "".join(part[1:-1] for part in re.findall(STRING, token["plain"]))
            yield token.start(), re.sub(r"\\[nt]", " ", text)
        elif token["raw"]:
            yield token.start(), token["raw"]


def problems_in(path: str, source: str) -> Iterator[str]:
    for offset, text in literals(source):
        if " " not in text or text.startswith(KEPT):
            continue
        for rule, usual in RULES:
            if found := rule.search(text):
                line = source.count("\n", 0, offset) + 1
                yield f'{path}:{line}: "{found[0]}" is a private word; write: {usual}'


def check(root: str, files: list[str]) -> Iterator[Result]:
    paths = [path for path in files
             if path.startswith(PRODUCT) and path.endswith((".h", ".cc")) and not NOT_PRODUCT.search(path)]
    problems: list[str] = []
    for path in paths:
        with open(os.path.join(root, path), encoding="utf-8", errors="replace") as file:
            problems += problems_in(path, file.read())
    yield Result("vocabulary: messages use the words of Kafka and Kubernetes", problems, len(paths))
