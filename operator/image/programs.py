"""What a program needs beside itself: its shared libraries and the loader."""

import functools
import os
import re
import subprocess
import tempfile

from target import Target, target_of


def run(*command):
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode:
        raise RuntimeError(f"{' '.join(command)}: {result.stderr.strip()}")
    return result.stdout


@functools.cache
def packaged_runtime(target: Target) -> dict[str, str]:
    """Returns the distribution's files of the C++ runtime, by the names under which programs load them."""
    listed = subprocess.run(["dpkg-query", f"--admindir={target.database}", "--listfiles", "libstdc++6", "libgcc-s1"],
                            capture_output=True, text=True).stdout
    files = re.findall(rf"^(/.*/{target.machine}-linux-gnu/(lib[^/]+\.so\.\d+)[.\d]*)$", listed, re.MULTILINE)
    return {name: str(target.path(file)) for file, name in files if not target.path(file).is_symlink()}


def listed_libraries(target: Target, program: str, folder: str) -> str:
    """Returns the output of ldd, which finds links to the distribution's C++ runtime in the empty `folder` first.

    A separately installed compiler may have put its own runtime ahead. That has no package, and so neither a licence
    text nor an entry in the SBOM. It is used only for a program that needs it."""
    for name, file in packaged_runtime(target).items():
        os.symlink(file, f"{folder}/{name}")
    search = ":".join(filter(None, [folder, os.environ.get("LD_LIBRARY_PATH")]))
    listed = subprocess.run(target.ldd(program), env=os.environ | {"LD_LIBRARY_PATH": search}, text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return run(*target.ldd(program)) if listed.returncode or "not found" in listed.stdout else listed.stdout


def libraries(programs):
    """{path in the image: file of this machine} of the shared libraries that these programs load, and of the loader."""
    found = {}
    for program in programs:
        target = target_of(program)
        with tempfile.TemporaryDirectory() as links:
            text = listed_libraries(target, program, links)
        if "not found" in text:
            raise RuntimeError(f"{program} misses a library:\n{text}")
        for name, path in re.findall(r"^\s*(\S+)(?: => (\S+))? \(0x", text, re.MULTILINE):
            path = name if name.startswith("/") else path or name
            if not path.startswith("/"):
                continue  # the kernel's own
            if path.startswith(links):
                found[f"usr/lib/{target.machine}-linux-gnu/{name}"] = os.path.realpath(packaged_runtime(target)[name])
                continue
            # /lib is a link to /usr/lib in the image as on this machine; the loader keeps the name that programs know.
            # What lies elsewhere here goes to where the loader looks.
            place = re.sub(r"^/usr", "", path)
            place = "usr" + place if place.startswith("/lib") else "usr/lib/" + os.path.basename(path)
            found[place] = os.path.realpath(target.path(path))
    return found


def legacy_provider(found: dict[str, str]) -> dict[str, str]:
    """Returns, in the form of `libraries`, the module of OpenSSL that reads old PKCS#12 files."""
    beside = {os.path.dirname(path): os.path.dirname(file) for path, file in found.items() if "/libcrypto.so" in path}
    return {f"{path}/ossl-modules/legacy.so": file for path, folder in beside.items()
            if os.path.exists(file := f"{folder}/ossl-modules/legacy.so")}


def stripped(program, folder):
    """A copy without symbols: the names of functions stay in the build's own file."""
    out = os.path.join(folder, os.path.basename(program))
    for tool in ("llvm-strip-19", "strip"):
        try:
            run(tool, "-o", out, program)
            return out
        except FileNotFoundError:
            continue
    raise RuntimeError("neither llvm-strip-19 nor strip is installed")


def add_system(tree, programs):
    """The root of an image that can run these programs and nothing else: no shell, no package manager."""
    found = libraries(programs)
    for path, file in (found | legacy_provider(found)).items():
        tree.file(path, file)
    for name in ("bin", "lib", "lib64", "sbin"):
        tree.folder("usr/" + name)
        tree.link(name, "usr/" + name)
    tree.file("etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs/ca-certificates.crt")
    tree.text("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")
    tree.text("etc/passwd", "root:x:0:0:root:/:/sbin/nologin\nmoldau:x:10001:10001:Moldau:/var/lib/moldau:/sbin/nologin\n")
    tree.text("etc/group", "root:x:0:\nmoldau:x:10001:\n")
    tree.folder("tmp", 0o1777)
