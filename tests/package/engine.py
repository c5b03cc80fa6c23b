"""Runs compose files as an engine would: each service in the image's root file system, as its user, with a network of
its own and only its volumes to write to. To be used inside new namespaces of network, mounts and pids."""

import json
import os
import pathlib
import shlex
import subprocess
import sys
import tarfile
import time
from typing import Any


def sh(script: str) -> str:
    return subprocess.check_output(["sh", "-ec", script], text=True)


def member(archive: tarfile.TarFile, name: str) -> bytes:
    file = archive.extractfile(name)
    assert file, f"{name} is not a file of the image"
    return file.read()


def unpack(image: str | pathlib.Path, root: str | pathlib.Path) -> dict[str, Any]:
    """Writes the files of an archive that `docker load` reads, and returns the image's configuration."""
    os.makedirs(root, exist_ok=True)
    with tarfile.open(image) as archive:
        manifest = json.loads(member(archive, "manifest.json"))[0]
        for layer in manifest["Layers"]:
            data = member(archive, layer)
            flags = "-xzC" if data.startswith(b"\x1f\x8b") else "-xC"
            subprocess.run(["tar", flags, root, "--numeric-owner"], input=data, check=True)
        return json.loads(member(archive, manifest["Config"]))["config"]


class Engine:
    def __init__(self, image: str, folder: str) -> None:
        self.root = f"{folder}/root"
        self.config = unpack(image, self.root)
        sh(f"mkdir {self.root}/proc {self.root}/dev; touch {self.root}/dev/null")
        sh("mount -t tmpfs none /run; ip link set lo up; ip link add hub up type bridge")
        sh("ip addr add 192.0.2.1/24 dev hub")
        self.number = 1
        self.folder: str | pathlib.Path = folder
        self.services: dict[str, Any] = {}
        self.networks: dict[str, str] = {}
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def create(self, services: dict[str, Any], folder: str | pathlib.Path) -> None:
        """Creates services, whose published ports must differ from those of earlier calls. Volumes go into the
        folder."""
        self.services, self.folder = services, folder
        sh(f"echo 127.0.0.1 localhost > {self.root}/etc/hosts")
        for name, service in services.items():
            self.number += 1
            net, address = f"n{self.number}", f"192.0.2.{self.number}"
            self.networks[name] = net
            sh(f"""ip netns add {net}; ip link add {net} up master hub type veth peer name eth0 netns {net}
                ip -n {net} addr add {address}/24 dev eth0
                ip -n {net} link set eth0 up; ip -n {net} link set lo up
                echo {address} {name} >> {self.root}/etc/hosts""")
            for port in service.get("ports", []):
                outer, inner = port.split(":")[-2:]
                subprocess.Popen(["socat", "-lf/dev/null", f"TCP-LISTEN:{outer},fork", f"TCP:{address}:{inner}"])

    def mount(self, volume: str) -> str:
        """Returns the shell command that mounts a volume. A new named volume begins as a copy of the image's folder."""
        name, target, *options = volume.split(":")
        source, place = pathlib.Path(self.folder, name), pathlib.Path(self.root + target)
        if not place.exists():
            place.parent.mkdir(parents=True, exist_ok=True)
            if source.is_file():
                place.touch()
            else:
                place.mkdir()
        if not source.exists():
            sh(f"cp -aT {place} {source}")
        return f"mount -o {','.join(['bind', *options])} {source} {place};"

    def start(self, name: str, words: list[str]) -> subprocess.Popen[bytes]:
        service = self.services[name]
        script = f"mount -o bind,ro {self.root} {self.root}; mount -t proc proc {self.root}/proc;"
        script += f"mount --bind /dev/null {self.root}/dev/null;"
        script += "".join(self.mount(each) for each in service.get("volumes", []))
        variables = self.config["Env"] + [f"{key}={value}" for key, value in service.get("environment", {}).items()]
        user = f"--userspec={self.config['User']}"
        script += shlex.join(["exec", "env", "-i", *variables, "/usr/sbin/chroot", user, self.root, *words])
        network = self.networks[service.get("network_mode", name).removeprefix("service:")]
        return subprocess.Popen(["ip", "netns", "exec", network, "sh", "-ec", script], stdout=sys.stderr)

    def jobs(self) -> set[str]:
        """Returns the services that must exit before others start."""
        needs = [each["depends_on"] for each in self.services.values() if isinstance(each.get("depends_on"), dict)]
        return {name for each in needs for name in each if each[name]["condition"] == "service_completed_successfully"}

    def up(self) -> None:
        """Returns when every health check has passed."""
        jobs = self.jobs()
        for name in jobs:
            assert self.start(name, self.services[name]["command"].split()).wait() == 0, f"{name} failed"
        self.running = {name: self.start(name, each["command"].split()) for name, each in self.services.items()
                        if name not in jobs and "command" in each}
        for name, service in self.services.items():
            while "healthcheck" in service and self.start(name, service["healthcheck"]["test"][1:]).wait() != 0:
                assert all(each.poll() is None for each in self.running.values()), "a service exited"
                time.sleep(0.2)

    def kill(self) -> None:
        for each in self.running.values():
            each.kill()
            each.wait()
