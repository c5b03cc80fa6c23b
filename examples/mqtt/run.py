# /// script
# requires-python = ">=3.14"
# dependencies = ["mq-bridge==1.2.0", "faststream[confluent,mqtt]==0.7.9", "confluent-kafka==2.16.2", "zmqtt==0.2.5"]
# ///
"""Runs Mosquitto and the bridge between it and Moldau until Ctrl-C. If a signal kills either, it is started again."""

import getpass
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from string import Template

HERE = Path(__file__).resolve().parent
PORT = int(os.environ.get("MQTT_PORT", 1883))
WEBSOCKET_PORT = int(os.environ.get("MQTT_WEBSOCKET_PORT", 9001))
DATA = Path(os.environ.get("MQTT_DATA", Path.home() / ".local/share/moldau/mqtt")).resolve()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_mosquitto() -> subprocess.Popen[bytes]:
    program = shutil.which("mosquitto") or shutil.which("/usr/sbin/mosquitto")
    if not program:
        sys.exit("Mosquitto is not installed. On Debian and Ubuntu, run: packaging/prerequisites.sh mosquitto")
    for port, variable in (PORT, "MQTT_PORT"), (WEBSOCKET_PORT, "MQTT_WEBSOCKET_PORT"):
        if is_listening(port):
            sys.exit(f"Port {port} is in use. Stop the program that has it, or set {variable}.")
    DATA.mkdir(parents=True, exist_ok=True)
    config = Template((HERE / "mosquitto.conf").read_text())
    (DATA / "mosquitto.conf").write_text(
        config.substitute(user=getpass.getuser(), port=PORT, websocket_port=WEBSOCKET_PORT, data=DATA))
    mosquitto = subprocess.Popen([program, "-c", DATA / "mosquitto.conf"], process_group=0)
    while mosquitto.poll() is None and not is_listening(PORT):
        time.sleep(0.1)
    if mosquitto.returncode is not None:
        sys.exit("Mosquitto did not start.")
    print(f"Mosquitto listens on mqtt://127.0.0.1:{PORT} and ws://127.0.0.1:{WEBSOCKET_PORT}.", flush=True)
    return mosquitto


def start_bridge() -> subprocess.Popen[bytes]:
    return subprocess.Popen([sys.executable, HERE / "bridge.py", f"mqtt://127.0.0.1:{PORT}"], process_group=0)


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(10)
    except subprocess.TimeoutExpired:  # The bridge waits for Moldau. What it holds has not been acknowledged.
        process.kill()


def main() -> None:
    signals: list[int] = []
    for each in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(each, lambda number, frame: signals.append(number))
    running: dict[str, subprocess.Popen[bytes]] = {}
    try:
        while not signals:
            for name, start in ("Mosquitto", start_mosquitto), ("The bridge", start_bridge):
                if name not in running or (running[name].poll() or 0) < 0:
                    running[name] = start()
                elif running[name].returncode is not None:
                    sys.exit(f"{name} exited with status {running[name].returncode}.")
            time.sleep(0.5)
    finally:
        for process in reversed(running.values()):
            stop(process)


if __name__ == "__main__":
    main()
