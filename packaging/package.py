#!/usr/bin/env python3
"""Makes a .deb and a portable archive of built programs, or installs the archive's files under a prefix."""

import argparse
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import manual

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
sys.path.insert(0, str(ROOT / "operator/image"))
import programs  # noqa: E402

PROGRAMS = ["moldau", "moldau-broker", "moldau-controller", "moldau-ask"]
VERSION = re.findall(r"project\(moldau VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
SERVICES = {
    "moldau": ("one node", "moldau dev"),
    "moldau-broker": ("a broker", "moldau-broker"),
    "moldau-controller": ("a controller", "moldau-controller"),
}


def write(path: Path, content: bytes | str, mode: int = 0o644) -> None:
    """By a rename: a program that runs keeps its old file, and a full disk leaves no half one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(path.name + ".new")
    try:
        new.write_bytes(content.encode() if isinstance(content, str) else content)
    except OSError as error:
        new.unlink(missing_ok=True)
        raise OSError(f"cannot write {path}: {error.strerror}") from error
    new.chmod(mode)
    new.replace(path)


def filled(template: str, **values: str) -> str:
    return re.sub(r"@(\w+)@", lambda found: values[found[1]], (HERE / template).read_text())


def add_programs(binaries: Path, folder: Path) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        for name in PROGRAMS:
            write(folder / name, Path(programs.stripped(str(binaries / name), scratch)).read_bytes(), 0o755)


def add_documents(binaries: Path, share: Path) -> None:
    for path, content in manual.files(binaries, VERSION):
        write(share / path, content)
    licence = ROOT / "LICENSE"
    write(share / "doc/moldau/copyright", (licence if licence.exists() else HERE / "copyright").read_bytes())
    for page in [ROOT / "README.md", *(ROOT / "docs").rglob("*.md")]:
        write(share / "doc/moldau" / page.relative_to(ROOT), page.read_bytes())
    # These are compiled into the programs.
    headers = ["/usr/include/" + each for each in ("asio.hpp", "CLI/CLI.hpp", "nlohmann/json.hpp")]
    add_copyrights(headers, share)


def add_copyrights(files: list[str], share: Path) -> None:
    for path, file in programs.copyrights(files).items():
        write(share / "doc/moldau/libraries" / Path(path).parent.name, Path(file).read_bytes())


def install(binaries: Path, prefix: Path) -> None:
    """The programs with all their libraries, glibc and its loader too.

    /proc/PID/exe names the loader. `moldau` knows its nodes by that name, and looks for the other programs beside it.
    So each program has a loader of its own name, and links to the others stand beside the one of `moldau`."""
    home = prefix / "lib/moldau"
    add_programs(binaries, home / "programs")
    libraries = programs.libraries([str(binaries / name) for name in PROGRAMS])
    by_name = {Path(path).name: Path(file) for path, file in libraries.items()}
    loader = by_name.pop(next(name for name in by_name if name.startswith("ld-linux")))
    by_name["legacy.so"] = by_name["libcrypto.so.3"].parent / "ossl-modules/legacy.so"  # for old PKCS#12 files
    for name, file in by_name.items():
        if file.exists():
            write(home / "libraries" / name, file.read_bytes())
    for name in PROGRAMS:
        write(home / "loaders" / name / name, loader.read_bytes(), 0o755)
        write(prefix / "bin" / name, filled("launcher.sh", name=name), 0o755)
    for name in PROGRAMS[1:]:
        (home / "loaders/moldau" / name).unlink(missing_ok=True)
        (home / "loaders/moldau" / name).symlink_to(f"../../../../bin/{name}")
    add_documents(binaries, prefix / "share")
    add_copyrights(list(libraries.values()), prefix / "share")


def archive(binaries: Path, scratch: Path, out: Path) -> Path:
    name = f"moldau-{VERSION}-linux-{platform.machine()}"
    install(binaries, scratch / name)
    made = out / f"{name}.tar.gz"
    subprocess.run(["tar", "--owner=0", "--group=0", "--sort=name", "-C", scratch, "-czf", made, name], check=True)
    return made


def depends(scratch: Path, folder: Path) -> str:
    write(scratch / "debian/control", "Source: moldau\n")  # dpkg-shlibdeps wants one
    found = subprocess.check_output(["dpkg-shlibdeps", "--warnings=0", "-O", *folder.iterdir()], cwd=scratch, text=True)
    return found.strip().removeprefix("shlibs:Depends=")


def deb(binaries: Path, scratch: Path, out: Path) -> Path:
    tree = scratch / "debian/moldau"
    add_programs(binaries, tree / "usr/bin")
    add_documents(binaries, tree / "usr/share")
    for name, (what, command) in SERVICES.items():
        after = " moldau-controller.service" if name == "moldau-broker" else ""  # so that it is stopped before
        unit = filled("debian/service", name=name, what=what, command=command, after=after)
        write(tree / f"lib/systemd/system/{name}.service", unit)
        write(tree / f"etc/moldau/{name}.yaml", filled(f"debian/{name}.yaml"))
    write(tree / "DEBIAN/conffiles", "".join(f"/etc/moldau/{name}.yaml\n" for name in SERVICES))
    for name in ("postinst", "prerm"):
        write(tree / "DEBIAN" / name, filled(f"debian/{name}"), 0o755)
    machine = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    size = str(sum(each.stat().st_size for each in tree.rglob("*")) // 1024)
    needed = depends(scratch, tree / "usr/bin")
    write(
        tree / "DEBIAN/control", filled("debian/control", version=VERSION, machine=machine, size=size, depends=needed)
    )
    made = out / f"moldau_{VERSION}_{machine}.deb"
    subprocess.run(
        ["dpkg-deb", "--root-owner-group", "-z1", "--build", tree, made], check=True, stdout=subprocess.DEVNULL
    )
    return made


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--out", type=Path, default=ROOT / "build/package")
    parser.add_argument("--prefix", type=Path)
    arguments = parser.parse_args()
    os.umask(0o022)
    if arguments.prefix:
        install(arguments.binaries, arguments.prefix)
        print(f"installed {arguments.prefix}/bin/moldau")
        if shutil.which("moldau") != f"{arguments.prefix}/bin/moldau":
            print(f'next: export PATH="{arguments.prefix}/bin:$PATH"')
        return
    arguments.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        for make in (deb, archive):
            made = make(arguments.binaries, Path(scratch), arguments.out.resolve())
            print(f"{made}: {made.stat().st_size / 1e6:.1f} MB")


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"package: {error}")
