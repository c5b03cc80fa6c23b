"""What the image and the archive say about their contents, and how their programs are linked."""

import json
import re
from email import message_from_string

from engine import unpack
from harness.checks import check, equal
from harness.tree import ROOT
from roots import run

COMPILED_IN = {"libcli11-dev", "nlohmann-json3-dev"}


def has_whole_notices(notices, texts):
    """Every licence that a notice names only by its path must be there too."""
    check(COMPILED_IN < set(notices) and any("boost" in name for name in notices), f"notices: {sorted(notices)}")
    for name, file in notices.items():
        text = file.read_text(errors="replace")
        check(len(text) > 200, f"the notice of {name} is empty")
        for licence in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", text):
            check((texts / licence).exists() or not (ROOT / "/usr/share/common-licenses" / licence).exists(),
                  f"{name} refers to {licence}, which is missing")


def of_image(folder, archive=ROOT / "build/image/moldau.tar", database="/var/lib/dpkg"):
    """Each library belongs to a package that has a record, a notice and an entry in the SBOM."""
    unpack(archive, folder)
    records = {file.name: message_from_string(file.read_text()) for file in folder.glob("var/lib/dpkg/status.d/*")}
    owners = [f"{name}:{record['Architecture']}" for name, record in records.items()]
    listed = run("dpkg-query", f"--admindir={database}", "--listfiles",
                 *(each for each in owners if database == "/var/lib/dpkg" or "ca-certificates" not in each))
    owned = {line.rpartition("/")[2] for line in listed.splitlines()}
    equal([file.name for file in folder.glob("usr/lib*/**/*.so*") if file.name not in owned], [], "unowned libraries")
    check({"libc6", "ca-certificates"} < set(records), f"records: {sorted(records)}")
    check("ID=" in (folder / "etc/os-release").read_text(), "the image does not name its distribution")
    check(any(folder.glob("usr/lib/*/ossl-modules/legacy.so")), "the image cannot read old PKCS#12 files")
    sbom = json.loads((folder / "usr/share/doc/moldau/sbom.cdx.json").read_text())
    equal({each["name"]: each["version"] for each in sbom["components"]},
          {name: record["Version"] for name, record in records.items()}, "the SBOM")
    has_whole_notices({name: folder / f"usr/share/doc/{name}/copyright" for name in records},
                      folder / "usr/share/common-licenses")
    for program in [*folder.glob("usr/bin/*"), *folder.glob("usr/libexec/*")]:
        is_hardened(program)


def of_archive(folder):
    run("tar", "-xf", *ROOT.glob("build/package/*.tar.gz"), "--strip-components=1", "-C", folder)
    documents = folder / "share/doc/moldau"
    names = [each["name"] for each in json.loads((documents / "sbom.cdx.json").read_text())["components"]]
    check("libc6" in names, f"the SBOM has only {names}")
    has_whole_notices({name: documents / "libraries" / name for name in names}, documents / "libraries/common-licenses")
    for program in (folder / "lib/moldau/programs").iterdir():
        is_hardened(program)


def is_hardened(program):
    facts = run("llvm-readelf-19", "--file-header", "--program-headers", "--dynamic", "--dyn-syms", program)
    wanted = {"position independence": r"Type: +DYN", "RELRO": "GNU_RELRO", "immediate binding": "BIND_NOW",
              "a stack that is not executable": r"GNU_STACK.* RW "}
    if "INTERP" in facts:
        wanted |= {"stack protection": "__stack_chk_fail"}
    equal([name for name, pattern in wanted.items() if not re.search(pattern, facts)], [], f"{program.name} lacks")
    check("RUNPATH" not in facts and "RPATH" not in facts, f"{program.name} loads libraries from a fixed folder")
