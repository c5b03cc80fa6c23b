# /// script
# requires-python = ">=3.14"
# dependencies = ["paho-mqtt==2.2.0"]
# ///
"""Simulates thermostats. Each publishes a reading every second, and obeys the commands `on` and `off`."""

import itertools
import json
import random
import sys
import time
from datetime import UTC, datetime
from typing import Any

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion


class Thermostat:
    def __init__(self, name: str, port: int) -> None:
        self.name, self.celsius, self.heating = name, random.uniform(17, 21), False
        self.client = Client(CallbackAPIVersion.VERSION2, client_id=name, clean_session=False)
        self.client.on_connect = lambda *_: self.subscribe()
        self.client.on_message = self.obey
        self.client.connect("127.0.0.1", port)
        self.client.loop_start()

    def subscribe(self) -> None:
        self.client.subscribe(f"devices/{self.name}/commands", qos=1)

    def obey(self, client: Client, data: Any, message: MQTTMessage) -> None:
        if message.payload in (b"on", b"off"):
            self.heating = message.payload == b"on"
            print(f"The device {self.name} has turned its heating {message.payload.decode()}.", flush=True)

    def measure(self, sequence: int) -> None:
        self.celsius += ((26 if self.heating else 18) - self.celsius) / 20 + random.uniform(-0.1, 0.1)
        reading = {"device": self.name, "sequence": sequence, "celsius": round(self.celsius, 1),
                   "heating": self.heating, "time": datetime.now(UTC).isoformat(timespec="seconds")}
        self.client.publish(f"devices/{self.name}/readings", json.dumps(reading), qos=1)


def main() -> None:
    thermostats = [Thermostat(name, int(sys.argv[1])) for name in ("attic", "garage", "kitchen", "office")]
    for sequence in itertools.count():
        for thermostat in thermostats:
            thermostat.measure(sequence)
        time.sleep(1)


if __name__ == "__main__":
    main()
