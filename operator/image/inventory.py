"""Says which of the distribution's packages a set of files comes from, for those who check licences and for
vulnerability scanners. All of it is read from dpkg's database."""

import email
import json
import platform
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote, urlencode

from target import Target

ROOT = Path(__file__).resolve().parents[2]
# These libraries have only headers, so they are part of the programs themselves.
COMPILED_IN = ("/usr/include/CLI/CLI.hpp", "/usr/include/nlohmann/json.hpp", "/usr/include/boost/beast.hpp")


@dataclass(frozen=True, order=True)
class Package:
    name: str
    status: str  # This is its entry in dpkg's database.
    copyright: bytes

    def field(self, name: str) -> str:
        return email.message_from_string(self.status).get(name, "")


def packages_of(target: Target, files: Iterable[str | Path]) -> list[Package]:
    """A file that belongs to no package is left out."""
    def query(*words: str) -> str:
        return subprocess.run(["dpkg-query", f"--admindir={target.database}", *words], capture_output=True,
                              text=True).stdout

    # dpkg knows a file by the path in its package, which may be in /lib although that is a link to /usr/lib.
    paths = {path for file in files for path in (str(file), str(file).replace("/usr/lib/", "/lib/"))}
    lines = [line for line in query("--search", *sorted(paths)).splitlines() if not line.startswith("diversion ")]
    found = []
    for owner in {owner for line in lines for owner in line.partition(": ")[0].split(", ")}:
        name = owner.partition(":")[0]
        notice = target.path(f"/usr/share/doc/{name}/copyright")
        if not notice.exists():
            print(f"This system lacks {notice}, so do not distribute what you are building.", file=sys.stderr)
        found.append(Package(name, query("--status", owner), notice.read_bytes() if notice.exists() else b""))
    return sorted(found)


def compiled_in(target: Target) -> list[Package]:
    return packages_of(target, map(target.path, COMPILED_IN))


def licence_texts(packages: Iterable[Package]) -> dict[str, bytes]:
    """Debian's copyright files do not repeat common licences. Returns those that they refer to, by their names."""
    named = {name.decode() for each in packages for name in re.findall(rb"common-licenses/([\w.-]*\w)", each.copyright)}
    return {file.name: file.read_bytes() for file in Path("/usr/share/common-licenses").glob("*") if file.name in named}


def own_copyright() -> bytes:
    licence = ROOT / "LICENSE"
    return (licence if licence.exists() else ROOT / "packaging/copyright").read_bytes()


def component(package: Package) -> dict[str, str]:
    system = platform.freedesktop_os_release()
    version = package.field("Version")
    qualifiers = {"arch": package.field("Architecture"),
                  "distro": f"{system['ID']}-{system.get('VERSION_ID') or system.get('VERSION_CODENAME')}"}
    # Advisories name the source package, whose version follows in parentheses if it differs.
    if source := package.field("Source"):
        qualifiers["upstream"] = source.replace(" (", "@").rstrip(")")
    url = f"pkg:deb/{system['ID']}/{quote(package.name)}@{quote(version, safe=':')}?{urlencode(qualifiers)}"
    return {"type": "library", "bom-ref": url, "name": package.name, "version": version, "purl": url}


def sbom(version: str, packages: Iterable[Package]) -> str:
    """Returns a software bill of materials in CycloneDX's format. It has no time, so that builds are reproducible."""
    components = [component(each) for each in sorted(packages)]
    return json.dumps({
        "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
        "metadata": {"component": {"type": "application", "bom-ref": "moldau", "name": "moldau", "version": version}},
        "components": components,
        "dependencies": [{"ref": "moldau", "dependsOn": [each["bom-ref"] for each in components]}],
    }, indent=1) + "\n"
