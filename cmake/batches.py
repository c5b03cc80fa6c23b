"""Which sources are compiled together: in batches of one folder, in which no two have a name of their own alike.
Prints lines of CMake: `set(moldau_batch_PATH NAME)`; what has none is compiled alone.

usage: batches.py SOURCE..."""

import os
import re
import sys

SIZE = 8
# For what `./dev up` builds. The rest gains more from small batches, which an edit leaves in the cache.
PROGRAM_SIZE = 24
PRIVATE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.S | re.M)
# What begins a line there defines: a type, an alias, a constant or a function.
NAMES = (
    re.compile(r"^(?:template <[^\n]*> ?)?(?:class|struct|enum class|enum) (\w+)", re.M),
    re.compile(r"^using (\w+) =", re.M),
    re.compile(r"^(?![ }/#]|using |namespace |return )[^\n;({=]*?\b(\w+)(?:\[\w*\])?(?: = |\{|;|\()", re.M),
)


def names(text: str) -> set[str]:
    return {name for pattern in NAMES for name in pattern.findall(text) if not name.isupper()}  # TEST is a macro


def own_names(path: str) -> set[str]:
    with open(path, encoding="utf-8") as file:
        return set().union(*(names(part) for part in PRIVATE.findall(file.read())))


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


def main() -> None:
    folders: dict[str, list[str]] = {}
    for path in sorted(sys.argv[1:]):
        folders.setdefault(os.path.dirname(path), []).append(path)
    for folder, sources in folders.items():
        public = names_of_headers(folder)
        names_of = {path: own for path in sources if not (own := own_names(path)) & public}
        tests = {path: own for path, own in names_of.items() if path.endswith("_test.cc")}
        rest = {path: own for path, own in names_of.items() if path not in tests}
        for kind, chosen in ("part", rest), ("tests", tests):
            is_program = kind == "part" and not os.path.relpath(folder).startswith(("tests", "operator"))
            for number, members in enumerate(batches(chosen, PROGRAM_SIZE if is_program else SIZE)):
                for path in members:
                    print(f"set(moldau_batch_{path} {kind}_{number})")


if __name__ == "__main__":
    main()
