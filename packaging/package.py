#!/usr/bin/env python3
"""Builds a .deb and a portable archive from compiled programs, or installs the archive's files under a prefix."""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
sys.path.insert(0, str(ROOT / "operator/image"))
import inventory  # noqa: E402
import manual  # noqa: E402
import programs  # noqa: E402
from target import Target, target_of  # noqa: E402

PROGRAMS = ["moldau", "moldau-broker", "moldau-controller", "moldau-ask", "moldau-gateway"]
VERSION = re.findall(r"project\(moldau VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
SERVICES = {
    # An upgrade must not make this service take the port of somebody's schema registry.
    "moldau": ("one node", "moldau dev --no-gateway", "moldau.yaml"),
    "moldau-broker": ("a broker", "moldau-broker", "moldau-broker.yaml"),
    "moldau-controller": ("a controller", "moldau-controller", "moldau-controller.yaml"),
    "moldau-gateway": ("the HTTP gateway", "moldau-gateway", "moldau-gateway.properties"),
}
# This order makes systemd stop the gateway before the broker, and the broker before the controller.
AFTER = {"moldau-broker": " moldau-controller.service", "moldau-gateway": " moldau.service moldau-broker.service"}


def write(path: Path, content: bytes | str, mode: int = 0o644) -> None:
    """Writes by a rename, so that a running program keeps its old file and a full disk leaves no partial one."""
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


def add_documents(binaries: Path, share: Path, libraries: list[str]) -> None:
    """`libraries` are the files of other projects that come with the programs."""
    target = target_of(binaries / "moldau")
    for path, content in manual.files(binaries, VERSION):
        write(share / path, content)
    write(share / "doc/moldau/copyright", inventory.own_copyright())
    examples = [each for each in ROOT.glob("examples/**/*.*") if "target" not in each.relative_to(ROOT).parts]
    for page in [*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *filter(Path.is_file, examples)]:
        write(share / "doc/moldau" / page.relative_to(ROOT), page.read_bytes())
    packages = [*inventory.packages_of(target, libraries), *inventory.compiled_in(target)]
    for package in packages:
        write(share / "doc/moldau/libraries" / package.name, package.copyright)
    for name, text in inventory.licence_texts(packages).items():
        write(share / "doc/moldau/libraries/common-licenses" / name, text)
    write(share / "doc/moldau/sbom.cdx.json", inventory.sbom(VERSION, packages))


def install(binaries: Path, prefix: Path) -> None:
    """Installs the programs with all their libraries, including glibc and its loader.

    /proc/PID/exe names the loader. `moldau` recognizes its nodes by that name, and looks for the other programs next to
    it. So each program has a loader with its own name, and links to the others are next to that of `moldau`."""
    home = prefix / "lib/moldau"
    add_programs(binaries, home / "programs")
    libraries = programs.libraries([str(binaries / name) for name in PROGRAMS])
    by_name = {Path(path).name: Path(file) for path, file in (libraries | programs.legacy_provider(libraries)).items()}
    loader = by_name.pop(next(name for name in by_name if name.startswith("ld-linux")))
    for name, file in by_name.items():
        write(home / "libraries" / name, file.read_bytes())
    for name in PROGRAMS:
        write(home / "loaders" / name / name, loader.read_bytes(), 0o755)
        write(prefix / "bin" / name, filled("launcher.sh", name=name), 0o755)
    for name in PROGRAMS[1:]:
        (home / "loaders/moldau" / name).unlink(missing_ok=True)
        (home / "loaders/moldau" / name).symlink_to(f"../../../../bin/{name}")
    add_documents(binaries, prefix / "share", list(libraries.values()))


def archive(binaries: Path, scratch: Path, out: Path) -> Path:
    name = f"moldau-{VERSION}-linux-{target_of(binaries / 'moldau').machine}"
    install(binaries, scratch / name)
    made = out / f"{name}.tar.gz"
    subprocess.run(["tar", "--owner=0", "--group=0", "--sort=name", "-C", scratch, "-czf", made, name], check=True)
    return made


def depends(target: Target, scratch: Path, folder: Path) -> str:
    write(scratch / "debian/control", "Source: moldau\n")  # dpkg-shlibdeps requires this file.
    libraries = target.path(f"/usr/lib/{target.machine}-linux-gnu")
    command = ["dpkg-shlibdeps", "--warnings=0", "-O", f"--admindir={target.database}", f"-l{libraries}"]
    variables = {"DEB_HOST_ARCH": target.architecture, "DPKG_ADMINDIR": str(target.database)}
    found = subprocess.check_output([*command, *folder.iterdir()], cwd=scratch, env=os.environ | variables, text=True)
    return found.strip().removeprefix("shlibs:Depends=")


def deb(binaries: Path, scratch: Path, out: Path) -> Path:
    tree = scratch / "debian/moldau"
    add_programs(binaries, tree / "usr/bin")
    add_documents(binaries, tree / "usr/share", [])
    for name, (what, command, config) in SERVICES.items():
        unit = filled("debian/service", name=name, what=what, command=command, config=config, after=AFTER.get(name, ""))
        write(tree / f"lib/systemd/system/{name}.service", unit)
        write(tree / f"etc/moldau/{config}", filled(f"debian/{config}"))
    write(tree / "DEBIAN/conffiles", "".join(f"/etc/moldau/{config}\n" for _, _, config in SERVICES.values()))
    for name in ("postinst", "prerm"):
        write(tree / "DEBIAN" / name, filled(f"debian/{name}"), 0o755)
    target = target_of(binaries / "moldau")
    machine = target.architecture
    size = str(sum(each.stat().st_size for each in tree.rglob("*")) // 1024)
    needed = depends(target, scratch, tree / "usr/bin")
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
        print(f"Moldau is installed as {arguments.prefix}/bin/moldau.")
        if shutil.which("moldau") != f"{arguments.prefix}/bin/moldau":
            print(f'To put it on your PATH, run: export PATH="{arguments.prefix}/bin:$PATH"')
        return
    arguments.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        for make in (deb, archive):
            made = make(arguments.binaries, Path(scratch), arguments.out.resolve())
            print(f"{made}: {made.stat().st_size / 1e6:.1f} MB")


if __name__ == "__main__":
    try:
        main()
    except (OSError, RuntimeError, subprocess.CalledProcessError) as error:
        sys.exit(f"package: {error}")
