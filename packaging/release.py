#!/usr/bin/env python3
"""Puts the files of a release into build/dist from the built programs of both architectures, and publishes them.

The image goes to REGISTRY/moldau, the chart to REGISTRY/charts/moldau, and the other files to a release on GitHub."""

import argparse
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from base64 import b64encode
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "operator/image"))
import image  # noqa: E402

VERSION = image.release()
BUILDS = [ROOT / "build/release/bin", ROOT / "build/arm64/bin"]
VARIABLES = ("GH_TOKEN", "GH_REPO", "REGISTRY_USER", "REGISTRY_PASSWORD")
LOCAL_IMAGE = "localhost/moldau:dev"
ARCHIVE, CHART = f"moldau-{VERSION}-image.tar", f"moldau-{VERSION}.tgz"


def run(*words: str | Path) -> None:
    subprocess.run(words, stdin=subprocess.DEVNULL, check=True)


def replaced(path: Path, *pairs: tuple[str, str]) -> str:
    text = path.read_text()
    for old, new in pairs:
        if old not in text:
            raise RuntimeError(f"{path} does not contain '{old.strip()}'")
        text = text.replace(old, new)
    return text


def check(arguments: argparse.Namespace) -> None:
    """Refuses a release that could not be published whole, before anything is compiled."""
    if not re.fullmatch(r"[a-z0-9.-]+(:\d+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)+", arguments.registry):
        raise RuntimeError(f"--registry must be HOST/OWNER, not '{arguments.registry}'")
    chart = (ROOT / "charts/moldau/Chart.yaml").read_text().splitlines()
    if not {f"version: {VERSION}", f"appVersion: {VERSION}"} <= set(chart):
        raise RuntimeError(f"charts/moldau/Chart.yaml must have the version and appVersion {VERSION} of CMakeLists.txt")
    if arguments.publish is None:
        return
    if arguments.publish != f"v{VERSION}":
        raise RuntimeError(f"the tag is '{arguments.publish}', but CMakeLists.txt has the version {VERSION}, whose tag "
                           f"is v{VERSION}")
    tagged = subprocess.run(["git", "-C", ROOT, "-c", f"safe.directory={ROOT}", "rev-parse", "--verify", "--quiet",
                             f"refs/tags/{arguments.publish}^{{commit}}"], capture_output=True, text=True)
    if tagged.stdout.strip() != image.revision():
        raise RuntimeError(f"the tree must be at the tag {arguments.publish}, without changes")
    if missing := [name for name in VARIABLES if not os.getenv(name)]:
        raise RuntimeError(f"publishing needs the environment variables {', '.join(missing)}")


def check_is_new() -> None:
    earlier = subprocess.run(["gh", "release", "view", f"v{VERSION}", "--json", "tagName"], capture_output=True,
                             text=True)
    if earlier.returncode == 0:
        raise RuntimeError(f"the release v{VERSION} exists, and its image must not change; use a new version")
    if "not found" not in earlier.stderr:
        raise RuntimeError(f"GitHub does not say whether the release v{VERSION} exists: {earlier.stderr.strip()}")


def build(out: Path, registry: str, helm: str) -> None:
    shutil.rmtree(out, ignore_errors=True)
    name = f"{registry}/moldau:{VERSION}"
    run(sys.executable, image.__file__, "--binaries", *BUILDS, "--name", name, "--out", out / ARCHIVE)
    for binaries in BUILDS:
        run(sys.executable, ROOT / "packaging/package.py", "--binaries", binaries, "--out", out)
        architecture, (system, _) = image.layers(binaries)
        (out / f"moldau-{VERSION}-image-{architecture}.cdx.json").write_bytes(system.entries[image.SBOM][2])
    with tempfile.TemporaryDirectory() as scratch:
        values = shutil.copytree(ROOT / "charts/moldau", Path(scratch, "moldau")) / "values.yaml"
        values.write_text(replaced(values, ("  repository: localhost/moldau\n", f"  repository: {registry}/moldau\n"),
                                   ("  tag: dev\n", f'  tag: "{VERSION}"\n')))
        run(helm, "package", values.parent, "--destination", out)
    definitions = [path.read_text() for path in sorted(ROOT.glob("manifests/crds/*.yaml"))]
    (out / "crds.yaml").write_text("---\n".join(definitions))
    (out / "install.yaml").write_text(replaced(ROOT / "manifests/install.yaml", (LOCAL_IMAGE, name),
                                               ("manifests/crds", "crds.yaml"), ("-f manifests/", "-f ")))
    shutil.copy(ROOT / "manifests/guard.yaml", out)
    sums = [f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in sorted(out.iterdir())]
    (out / "SHA256SUMS").write_text("".join(sums))


def publish(out: Path, registry: str, helm: str) -> None:
    """The chart follows the image that it names, and the release, which announces both, is last."""
    login = b64encode(f"{os.environ['REGISTRY_USER']}:{os.environ['REGISTRY_PASSWORD']}".encode()).decode()
    with tempfile.TemporaryDirectory() as scratch:
        credentials = Path(scratch, "config.json")
        credentials.write_text(json.dumps({"auths": {registry.partition("/")[0]: {"auth": login}}}))
        run("skopeo", "copy", "--all", "--preserve-digests", "--retry-times", "3", "--authfile", credentials,
            f"oci-archive:{out / ARCHIVE}", f"docker://{registry}/moldau:{VERSION}")
        run(helm, "push", "--registry-config", credentials, out / CHART, f"oci://{registry}/charts")
    notes = (f"The image `{registry}/moldau:{VERSION}` and the packages are for x86-64 and 64-bit Arm. Read "
             f"`docs/upgrades.md` before you upgrade.\n\n```sh\nhelm install moldau oci://{registry}/charts/moldau "
             f"--version {VERSION} --namespace moldau-system --create-namespace\n```\n")
    run("gh", "release", "create", f"v{VERSION}", "--title", f"Moldau {VERSION}", "--notes", notes,
        *sorted(out.iterdir()))


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev release", description=__doc__, allow_abbrev=False)
    parser.add_argument("--registry", required=True, type=str.lower, metavar="HOST/OWNER")
    parser.add_argument("--publish", metavar="TAG", help="publish the release of this tag, as in v1.2.3")
    parser.add_argument("--check", action="store_true", help="only check the options and the versions")
    arguments = parser.parse_args()
    check(arguments)
    if arguments.check:
        return
    if arguments.publish:
        check_is_new()
    if not (ROOT / "LICENSE").exists():
        print("release: There is no file LICENSE, so this release grants no licence.", file=sys.stderr)
    helm = shutil.which("helm") or subprocess.check_output(
        [sys.executable, ROOT / "tests/kube/lab.py", "build"], text=True).strip() + "/helm"
    build(ROOT / "build/dist", arguments.registry, helm)
    if arguments.publish:
        publish(ROOT / "build/dist", arguments.registry, helm)
    print(f"The release is {'published' if arguments.publish else 'in build/dist, and was not published'}.")


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"release: {Path(error.cmd[0]).name} {error.cmd[1]} failed, so the release is not complete.")
    except (OSError, RuntimeError) as error:
        sys.exit(f"release: {error}")
