"""Runs a compose file as an engine would, and uses it: each service in the image's root file system, as its user, with
a network of its own and only its volumes to write to. To be called inside new namespaces of network, mounts and pids.

usage: test_compose.py IMAGE.tar FILE FOLDER MOLDAU"""

import json
import os
import shlex
import subprocess
import sys
import tarfile
import time

import yaml

IMAGE, FILE, FOLDER, MOLDAU = sys.argv[1:]
ROOT = f"{FOLDER}/root"


def sh(script):
    return subprocess.check_output(["sh", "-ec", script], text=True)


def unpack():
    with tarfile.open(IMAGE) as image:
        manifest = json.load(image.extractfile("manifest.json"))[0]
        os.makedirs(f"{ROOT}/proc")
        for layer in manifest["Layers"]:
            subprocess.run(["tar", "-xzC", ROOT], input=image.extractfile(layer).read(), check=True)
        return json.load(image.extractfile(manifest["Config"]))["config"]


def connect(services):
    sh("mount -t tmpfs none /run; ip link set lo up; ip link add hub up type bridge; ip addr add 192.0.2.1/24 dev hub")
    sh(f"echo 127.0.0.1 localhost > {ROOT}/etc/hosts")
    for number, (name, service) in enumerate(services.items(), 2):
        sh(f"""ip netns add {name}; ip link add v{number} up master hub type veth peer name eth0 netns {name}
            ip -n {name} addr add 192.0.2.{number}/24 dev eth0
            ip -n {name} link set eth0 up; ip -n {name} link set lo up
            echo 192.0.2.{number} {name} >> {ROOT}/etc/hosts""")
        for port in service.get("ports", []):
            outer, inner = port.split(":")[-2:]
            subprocess.Popen(["socat", "-lf/dev/null", f"TCP-LISTEN:{outer},fork", f"TCP:192.0.2.{number}:{inner}"])


def start(config, name, service, words):
    script = f"mount -o bind,ro {ROOT} {ROOT}; mount -t proc proc {ROOT}/proc;"
    for volume, place in (each.split(":") for each in service["volumes"]):
        script += f"cp -aT {ROOT}{place} {FOLDER}/{volume}; mount --bind {FOLDER}/{volume} {ROOT}{place};"
    variables = config["Env"] + [f"{key}={value}" for key, value in service["environment"].items()]
    script += shlex.join(
        ["exec", "env", "-i", *variables, "/usr/sbin/chroot", f"--userspec={config['User']}", ROOT, *words]
    )
    network = service.get("network_mode", name).removeprefix("service:")
    return subprocess.Popen(["ip", "netns", "exec", network, "sh", "-ec", script], stdout=sys.stderr)


def main():
    with open(FILE) as file:
        services = yaml.safe_load(file)["services"]
    config = unpack()
    connect(services)
    brokers = [name for name, each in services.items() if "ports" in each]
    for word in ("before", "after"):
        running = {name: start(config, name, each, each["command"].split()) for name, each in services.items()}
        for name in brokers:
            while start(config, name, services[name], services[name]["healthcheck"]["test"][1:]).wait() != 0:
                assert all(each.poll() is None for each in running.values()), "a service ended"
                time.sleep(0.2)
        sh(f"{MOLDAU} topic create kept -p 1 -r {len(brokers)} --if-not-exists; echo {word} | {MOLDAU} produce kept")
        print(sh(f"{MOLDAU} consume kept -e"), end="")
        for each in running.values():
            each.kill()
            each.wait()


main()
