#!/usr/bin/env python3
"""Publishes a tagged copy of the tree to a registry and to a mock of GitHub, both on loopback, with the real tools."""

import argparse
import hashlib
import http.server
import json
import re
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import urllib.parse
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import process
from harness.checks import check, equal
from harness.ports import free_port
from harness.suite import Suite
from harness.tree import ROOT, import_script
from harness.wait import until

VERSION = import_script("operator/image/image.py").release()
TAG = f"v{VERSION}"
# This is the user `owner` with the password `secret`.
HTPASSWD = "owner:$2b$04$yFLh4sezfwBYNSLzrcPDwOitCr7.KKdkOWOeNjYSE3ApPiTNFvi6u\n"


class GitHub(http.server.BaseHTTPRequestHandler):
    """Holds one release, which is a draft until its files have been uploaded."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url, state = urllib.parse.urlsplit(self.path), self.server.state
        status, reply = 200, state["release"]
        if self.headers["Authorization"] != "token key":
            status, reply = 401, {"message": "Bad credentials"}
        elif url.path == "/upload":
            state["files"][urllib.parse.parse_qs(url.query)["name"][0]] = body
        elif url.path.endswith("/graphql"):
            reply = {"data": {"repository": {"ref": {"id": TAG}} if b"ref(" in body else {}}}  # The tag was pushed.
        elif self.command in ("POST", "PATCH"):
            home = f"https://{self.headers['Host']}"
            state["release"] |= json.loads(body) | {"url": f"{home}/release", "upload_url": f"{home}/upload"}
        elif not state["release"]:
            status, reply = 404, {"message": "Not Found"}
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    do_GET = do_HEAD = do_POST = do_PATCH = answer

    def log_message(self, *_):
        pass


class World:
    def __init__(self, folder):
        self.folder, self.tree = folder, folder / "tree"
        certificate, key = folder / "certificate.pem", folder / "key.pem"
        process.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext",
                     "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate])
        self.github = http.server.ThreadingHTTPServer(("127.0.0.1", 0), GitHub)
        self.github.state = {"release": {}, "files": {}}
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.github.socket = tls.wrap_socket(self.github.socket, server_side=True)
        threading.Thread(target=self.github.serve_forever, daemon=True).start()

        port = free_port()
        self.registry = f"127.0.0.1:{port}/owner"
        (folder / "htpasswd").write_text(HTPASSWD)
        (folder / "registry.yaml").write_text(json.dumps({
            "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
            "storage": {"filesystem": {"rootdirectory": f"{folder}/registry"}},
            "auth": {"htpasswd": {"realm": "test", "path": f"{folder}/htpasswd"}},
            "http": {"addr": f"127.0.0.1:{port}", "tls": {"certificate": str(certificate), "key": str(key)}}}))
        process.spawn(["docker-registry", "serve", folder / "registry.yaml"], stderr=subprocess.DEVNULL)
        until("the registry", 30, lambda: not socket.create_connection(("127.0.0.1", port)).close(),
              retry_on=(OSError,))
        self.helm = shutil.which("helm") or import_script("tests/kube/lab.py").build() + "/helm"
        (folder / "bin").mkdir()
        (folder / "bin/helm").symlink_to(self.helm)
        self.variables = {
            "HOME": str(folder), "PATH": f"{folder}/bin:/usr/sbin:/usr/bin", "SSL_CERT_FILE": str(certificate),
            "GH_HOST": f"127.0.0.1:{self.github.server_port}", "GH_NO_UPDATE_NOTIFIER": "1", "GH_TOKEN": "key",
            "GH_ENTERPRISE_TOKEN": "key", "GH_REPO": f"127.0.0.1:{self.github.server_port}/owner/moldau",
            "REGISTRY_USER": "owner", "REGISTRY_PASSWORD": "secret"}
        self.copy_tree()

    def copy_tree(self):
        shutil.copytree(ROOT, self.tree, ignore=lambda at, _: ["build", ".git", ".mypy_cache"] * (Path(at) == ROOT))
        for words in ["init"], ["add", "."], ["commit", "-m", "Release"], ["tag", TAG]:
            process.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.tree,
                        env=self.variables)
        (self.tree / "build").mkdir()
        for preset in "release", "arm64":
            (self.tree / "build" / preset).symlink_to(ROOT / "build" / preset)

    def release(self, tag, *more, **variables):
        """GitHub's names of owners can have capitals, and those of images cannot."""
        command = [sys.executable, "packaging/release.py", "--registry", self.registry.title(), "--publish", tag, *more]
        return process.run(command, timeout=900, ok=False, env=self.variables | variables, cwd=self.tree)

    def output(self, *command):
        return process.run(command, env=self.variables, cwd=self.folder).out


def refused(result, words):
    check(result.status == 1 and words in result.err.splitlines()[-1], result.text())


def refuses_what_it_cannot_publish(world):
    refused(world.release("v0.0.1"), f"whose tag is {TAG}")
    refused(world.release(TAG, REGISTRY_PASSWORD=""), "REGISTRY_PASSWORD")
    refused(world.release(TAG, "--registry", "nowhere"), "HOST/OWNER")
    for name, old, words in ("README.md", "Moldau", "without changes"), ("charts/moldau/Chart.yaml", VERSION, "Chart"):
        text = (world.tree / name).read_text()
        (world.tree / name).write_text(text.replace(old, "9"))
        refused(world.release(TAG), words)
        (world.tree / name).write_text(text)
    check(not (world.tree / "build/dist").exists(), "a refused release was built")


def publishes(world):
    state, name = world.github.state, f"{world.registry}/moldau:{VERSION}"
    refused(world.release(TAG, REGISTRY_PASSWORD="wrong"), "skopeo copy failed")
    equal(state["release"], {}, "the release, after the image was refused")
    result = world.release(TAG)
    equal(result.status, 0, result.text())
    equal((state["release"]["tag_name"], state["release"]["draft"]), (TAG, False), "the release")

    sums = dict(line.split()[::-1] for line in state["files"].pop("SHA256SUMS").decode().splitlines())
    equal({each: hashlib.sha256(data).hexdigest() for each, data in state["files"].items()}, sums, "the checksums")
    equal(sorted(each.replace(VERSION, "V") for each in sums), [
        "crds.yaml", "guard.yaml", "install.yaml", "moldau-V-image-amd64.cdx.json", "moldau-V-image-arm64.cdx.json",
        "moldau-V-image.tar", "moldau-V-linux-aarch64.tar.gz", "moldau-V-linux-x86_64.tar.gz", "moldau-V.tgz",
        "moldau_V_amd64.deb", "moldau_V_arm64.deb"], "the files")
    equal(len(re.findall(rb"^kind: CustomResourceDefinition$", state["files"]["crds.yaml"], re.M)),
          len(list(ROOT.glob("manifests/crds/*.yaml"))), "the CRDs")

    index = json.loads(world.output("skopeo", "inspect", "--raw", "--creds", "owner:secret", f"docker://{name}"))
    equal([each["platform"]["architecture"] for each in index["manifests"]], ["amd64", "arm64"], "the index")
    world.output("helm", "registry", "login", "-u", "owner", "-p", "secret", world.registry.partition("/")[0])
    chart = f"oci://{world.registry}/charts/moldau"
    installed = world.output("helm", "template", "moldau", chart, "--version", VERSION)
    for text in installed, state["files"]["install.yaml"].decode():
        check(f"image: {name}\n" in text and f"--image={name}\n" in text and "localhost/moldau" not in text, text)
    refused(world.release(TAG), "must not change")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only")
    with Suite("release", parser.parse_args().only) as suite:
        for test in refuses_what_it_cannot_publish, publishes:
            suite.run_in_folder(f"release: {test.__name__.replace('_', ' ')}",
                                lambda at, test=test: test(World(Path(at))))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
