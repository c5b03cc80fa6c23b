"""Writes the console's static files as one C++ source, each with its gzip form and its ETag.

usage: embed.py FOLDER OUTPUT"""

import gzip
import hashlib
import pathlib
import sys

CONTENT_TYPES = {
    ".html": "text/html; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml",
}
ESCAPES = [chr(byte) if 32 <= byte < 127 and chr(byte) not in '"\\?' else f"\\{byte:03o}" for byte in range(256)]


def string_view(data: bytes) -> str:
    """A compiler reads a string literal much faster than a list of numbers."""
    return '{"' + "".join(ESCAPES[byte] for byte in data) + f'", {len(data)}}}'


def main() -> None:
    folder, output = map(pathlib.Path, sys.argv[1:])
    rows = []
    for path in sorted(folder.rglob("*")):
        if path.suffix not in CONTENT_TYPES or path.name.startswith("."):
            continue
        data = path.read_bytes()
        # The tag is weak, because the plain and the compressed form share it.
        tag = f'W/"{hashlib.sha256(data).hexdigest()[:20]}"'
        fields = [path.relative_to(folder).as_posix().encode(), CONTENT_TYPES[path.suffix].encode(), tag.encode(),
                  data, gzip.compress(data, mtime=0)]
        rows.append("{" + ",\n ".join(map(string_view, fields)) + "},\n")
    output.parent.mkdir(parents=True, exist_ok=True)
    output.write_text('// gateway/console/embed.py wrote this file.\n#include "gateway/console/files.h"\n\n'
                      "namespace gateway {\n\nstatic constexpr ConsoleFile kFiles[] = {\n" + "".join(rows) + "};\n\n"
                      "std::span<const ConsoleFile> console_files() { return kFiles; }\n\n}  // namespace gateway\n")


if __name__ == "__main__":
    main()
