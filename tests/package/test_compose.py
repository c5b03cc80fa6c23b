"""Runs a compose file and uses it. To be called inside new namespaces of network, mounts and pids.

usage: test_compose.py IMAGE.tar FILE FOLDER MOLDAU"""

import sys
import urllib.request

import yaml
from engine import Engine, sh

IMAGE, FILE, FOLDER, MOLDAU = sys.argv[1:]


def main():
    with open(FILE) as file:
        services = yaml.safe_load(file)["services"]
    engine = Engine(IMAGE, FOLDER)
    engine.create(services | {"other": {}}, FOLDER)
    brokers = [name for name, each in services.items() if "ports" in each and name != "gateway"]
    for word in ("before", "after"):
        engine.up()
        sh(f"{MOLDAU} topic create kept -p 1 -r {len(brokers)} --if-not-exists; echo {word} | {MOLDAU} produce kept")
        print(sh(f"{MOLDAU} consume kept -e"), end="")
        for name in [name for name, each in services.items() if "127.0.0.1:8081:8081" in each.get("ports", [])]:
            with urllib.request.urlopen("http://127.0.0.1:8081/v1/topics/kept/records?from=earliest") as response:
                assert word in response.read().decode(), "the gateway does not show the record"
            inner = f"-b {brokers[0]}:19092", f"--registry http://{name}:8081"
            for command in f"moldau consume kept -e {inner[0]}", f"moldau schema list {inner[1]}":
                assert engine.start("other", command.split()).wait() == 0, f"another container cannot run {command}"
        engine.kill()


main()
