"""What people and other releases rely on in a tree and its programs: a name for each thing, and the level of
moldau.version that stands beside its definition where it is stored or sent between nodes."""

import pathlib
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from harness.system_yaml import yaml
from harness.tree import import_script

levels = import_script("proto/levels.py")

NOT_PRODUCT = "build", "docs", "examples", "tests"
INTERNAL_PROGRAMS = ("moldau-ask", "moldau-services", "moldau-copy-plugin")  # Users call none of them by this name.
Surface = dict[str, int | None]


def texts(tree: pathlib.Path, *patterns: str) -> Iterator[tuple[pathlib.Path, str]]:
    """Yields the product's files whose names match, in whichever folder they are, with paths relative to the tree."""
    folders = sorted(each for each in tree.glob("[!.]*") if each.is_dir() and each.name not in NOT_PRODUCT)
    for pattern in patterns:
        for path in sorted(path for folder in folders for path in folder.rglob(pattern)):
            if not re.search(r"^test_|_test\.", path.name) and "testdata" not in path.relative_to(tree).parts:
                yield path.relative_to(tree), path.read_text(encoding="utf-8")


def level_in(text: str) -> int:
    found = re.search(r"(?:\.level =|// level) (\d+)", text)
    return int(found[1]) if found else 1


def stored_and_sent(tree: pathlib.Path) -> Iterator[tuple[str, int]]:
    for path, text in texts(tree, "*_defs.cc"):
        for row in text.split('{.name = "')[1:]:
            key = row.split('"')[0]
            yield f"config {path.name.split('_')[0]} {key}", level_in(row)
    for field in levels.fields_of((tree / "proto/records.proto").read_text()):
        yield f"record {field.owner}.{field.name} = {field.number} {field.label} {field.type}", field.level
    for _, text in texts(tree, "wal_format.*"):
        for kinds in re.findall(r"enum Kind .*?\};", text, re.S):
            for number, comment in re.findall(r"= (\d+),?( *//.*)?", kinds):
                yield f"frame {number}", level_in(comment)
        for value, comment in re.findall(r'k(?:Version|\w*SnapshotMagic) = "?(\w+)"?;(.*)', text):
            yield f"metadata-file {value}", level_in(comment)
    for path, text in texts(tree, "*codec.cc"):
        for name, value, comment in re.findall(r"std::int16_t (k\w*Version|kOffset\w+) = (\d+);(.*)", text):
            yield f"value-version {path.parts[1]} {name} {value}", level_in(comment)
    for _, text in texts(tree, "peer_versions.h"):
        for key, version, rest in re.findall(r"\.key = (\d+), \.version = (\d+)(.*)", text):
            if "every release serves it" not in rest:  # an API for clients, which tests/observe asks of a release
                yield f"between-brokers API {key} version {version}", level_in(rest)


def crd_fields(path: str, field: dict[str, Any]) -> Iterator[str]:
    if field.get("type") == "array":
        path, field = path + "[]", field["items"]
    for name, child in field.get("properties", {}).items():
        yield f"{path}.{name}"
        yield from crd_fields(f"{path}.{name}", child)


def written_against(tree: pathlib.Path) -> Iterator[str]:
    for _, text in texts(tree, "*.h", "*.cc"):
        yield from ("metric " + name for name in re.findall(r'"((?:moldau|kafka|process)_[a-z_0-9]+)"', text))
    for _, text in texts(tree, "moldau_admin.cc"):
        yield from ("admin-method " + name for name in re.findall(r'(?:"Admin/|methods::k)(\w+)', text))
    for path, text in texts(tree, "*.proto"):
        if path.name != "records.proto":
            yield from (f"rpc {each.owner}.{each.name} = {each.number} {each.type}" for each in levels.fields_of(text))
    for _, text in texts(tree, "crds/*.yaml"):
        spec = yaml.safe_load(text)["spec"]
        parts = spec["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
        for part in "spec", "status":
            yield from (f"crd {spec['names']['kind']} {name}" for name in crd_fields(part, parts[part]))


def flags(binaries: pathlib.Path, *command: str) -> Iterator[str]:
    said = subprocess.run([binaries / command[0], *command[1:], "--help"], check=True, capture_output=True, text=True)
    options, _, commands = said.stdout.partition("Subcommands:\n")
    yield "command " + " ".join(command)
    for names in re.findall(r"^  (-[-\w,]+)", options, re.M):
        yield from (f"flag {' '.join(command)} {name}" for name in names.split(",") if name not in ("-h", "--help"))
    for name in re.findall(r"^  ([a-z][-\w]*)", commands.split("\n\n")[0], re.M):
        yield from flags(binaries, *command, name)


def surface(tree: pathlib.Path, binaries: pathlib.Path) -> Surface:
    programs = [path.name for path in binaries.glob("moldau*") if path.name not in INTERNAL_PROGRAMS]
    names = [*written_against(tree), *(line for program in programs for line in flags(binaries, program))]
    found: Surface = {**dict.fromkeys(names), **dict(stored_and_sent(tree))}
    return {" ".join(name.split()): level for name, level in found.items()}
