"""Makes level_of() for every message of records.proto: the level of moldau.version that its fields need. A field has
its level behind it, as `// level 2`; without, it is of the first release.

usage: levels.py records.proto HEADER"""

import dataclasses
import re
import sys

BLOCK = re.compile(r"\s*(message|oneof|enum) (\w+) \{")
FIELD = re.compile(r"\s*(?:(optional|repeated) )?(?:(\w+) )?(\w+) = (\d+);(?:\s*// level (\d+))?")


@dataclasses.dataclass(frozen=True)
class Field:
    """Of a message; or a value of an enum, which has no type."""

    owner: str
    label: str
    type: str
    name: str
    number: int
    level: int


def fields_of(text: str) -> list[Field]:
    found: list[Field] = []
    blocks: list[tuple[str, str]] = []
    for line in text.splitlines():
        if block := BLOCK.match(line):
            blocks.append((block[1], block[2]))
        elif field := FIELD.match(line):
            owner = "_".join(name for kind, name in blocks if kind != "oneof")
            found.append(Field(owner, field[1] or "", field[2] or "", field[3], int(field[4]), int(field[5] or 1)))
        if line.split("//")[0].rstrip().endswith("}"):
            blocks.pop()
    return found


def lines_for(field: Field, fields: list[Field]) -> list[str]:
    parts = [each for each in fields if each.owner in (field.type, f"{field.owner}_{field.type}")]
    is_message = any(each.type for each in parts)
    value = f"of.{field.name}()"
    if field.label == "repeated":
        where, value = f"for ([[maybe_unused]] const auto& each : {value})", "each"
    elif field.label == "optional" or is_message:
        where = f"if (of.has_{field.name}())"
    else:
        where = f"if (!{value}.empty())" if field.type in ("string", "bytes") else f"if ({value})"
    needs = [str(field.level)] if field.level > 1 else []
    if is_message:
        needs.append(f"level_of({value})")
    else:
        needs += [f"{value} == {each.number} ? {each.level} : 1" for each in parts if each.level > 1]
    return [f"  {where} level = std::max(level, {need});" for need in needs]


def header(fields: list[Field]) -> str:
    messages = list(dict.fromkeys(field.owner for field in fields if field.type))
    lines = ["// Made by proto/levels.py.", "#pragma once", "#include <algorithm>", '#include "proto/records.pb.h"']
    lines += ["namespace proto {", *(f"inline int level_of(const {name}& of);" for name in messages)]
    for name in messages:
        lines += [f"inline int level_of([[maybe_unused]] const {name}& of) {{", "  int level = 1;"]
        lines += [line for field in fields if field.owner == name for line in lines_for(field, fields)]
        lines += ["  return level;", "}"]
    return "\n".join([*lines, "}", ""])


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as source, open(sys.argv[2], "w", encoding="utf-8") as out:
        out.write(header(fields_of(source.read())))
