"""The processes of a cluster, one a machine: controllers and brokers, with their configuration, log and data. Ended by
pid, always."""

import json
import os
import signal
import subprocess

from harness import machines
from harness.checks import Failed, check
from harness.process import Process, die_with_parent
from harness.wait import poll, until

KAFKA, INTERNAL, GRPC, HTTP = 9092, 9091, 9094, 9644
CONTROLLER_DISK_MB = 64
STALL_S = 60  # a disk hangs no longer, whatever happens


class Node(Process):
    """One program on one machine. `data` is its data directory, possibly a file system of its own."""

    before_exec = staticmethod(die_with_parent)

    def __init__(self, machine, folder, program, role, number, config):
        super().__init__(os.path.join(folder, "log"))
        self.machine, self.folder, self.role, self.number = machine, folder, role, number
        self.name = f"{role} {number}"
        self.data = os.path.join(folder, "data")
        self.program = program
        self.mounted = False
        self.thawing = None
        os.makedirs(self.data, exist_ok=True)
        self.config = os.path.join(folder, "config.yaml")
        with open(self.config, "w") as file:
            for key, value in {**config, "node.id": number, "log.dirs": self.data}.items():
                file.write(f"{key}: \"{value}\"\n" if isinstance(value, str) else f"{key}: {value}\n")

    def run_programs_of(self, folder):
        """From its next start on."""
        self.program = os.path.join(folder, os.path.basename(self.program))

    def small_disk(self, megabytes):
        """A file system of its own that can be filled."""
        machines.make_disk(self.data, os.path.join(self.folder, "disk.img"), megabytes)
        self.mounted = True

    def command(self):
        return self.machine.command(self.program, "--config", self.config)  # `ip netns exec` keeps the pid.

    def is_ready(self):
        """As the node itself says, asked from its own machine."""
        return self.get("/readyz") is not None

    def get(self, path):
        """What its HTTP port answers, or None where it is not 200."""
        result = subprocess.run(self.machine.command("curl", "-s", "-f", "-m", "2", f"http://127.0.0.1:{HTTP}{path}"),
                                stdin=subprocess.DEVNULL, capture_output=True, text=True)
        return None if result.returncode else result.stdout

    def fill(self):
        """Takes all the space there is."""
        path = os.path.join(self.data, "filler")
        with open(path, "wb", buffering=0) as file:
            chunk = 1 << 26
            while chunk >= 1 << 12:  # in ever smaller pieces, to the last block
                try:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, chunk)
                except OSError:
                    chunk >>= 1

    def drain(self):
        try:
            os.unlink(os.path.join(self.data, "filler"))
        except FileNotFoundError:
            pass

    def stall(self):
        """Its disk answers no write any more, and reports no error. It goes on by itself should this run die."""
        self.thawing = subprocess.Popen(["sh", "-c", f"sleep {STALL_S}; fsfreeze -u \"$0\"", self.data],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                        start_new_session=True)
        machines.sh("fsfreeze", "-f", self.data)

    def thaw(self):
        if self.thawing:
            machines.sh("fsfreeze", "-u", self.data, check=False)
            os.killpg(self.thawing.pid, signal.SIGKILL)
            self.thawing.wait()
            self.thawing = None

    def ask(self, *words):
        """What the command line answers, on this machine; None where it fails."""
        program = os.path.join(os.path.dirname(self.program), "moldau")
        result = subprocess.run(self.machine.command(program, *words, "--brokers", f"{self.machine.address}:{KAFKA}"),
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        return None if result.returncode else result.stdout

    def close(self):
        self.thaw()
        self.kill()


class Unled(Failed):
    """Partitions that stay without a leader."""


class Cluster:
    """Three controllers and `brokers` brokers (or as many as asked for) on machines of `network`."""

    def __init__(self, network, folder, binaries, brokers=3, controllers=3, disk_mb=0, settings=None):
        self.network = network
        self.controllers, self.brokers = [], []
        machines = [network.add() for _ in range(controllers + brokers)]
        voters = ",".join(f"{i + 1}@{m.address}:{GRPC}" for i, m in enumerate(machines[:controllers]))
        for i, machine in enumerate(machines):
            is_controller = i < controllers
            role = "controller" if is_controller else "broker"
            number = i + 1 if is_controller else i + 1 - controllers
            config = {"controller.quorum.voters": voters, "moldau.http.listen": f"127.0.0.1:{HTTP}"}
            if is_controller:
                config["moldau.grpc.listen"] = f"{machine.address}:{GRPC}"
            else:
                config["listeners"] = f"PLAINTEXT://{machine.address}:{KAFKA},INTERNAL://{machine.address}:{INTERNAL}"
                config["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT"
                config["inter.broker.listener.name"] = "INTERNAL"
                if disk_mb:  # the default is too large for a small disk
                    config["moldau.journal.bytes"] = 1 << 20
                config.update(settings or {})
            home = os.path.join(folder, role + str(number))
            os.makedirs(home)
            node = Node(machine, home, os.path.join(binaries, "moldau-" + role), role, number, config)
            (self.controllers if is_controller else self.brokers).append(node)
            if disk_mb:
                node.small_disk(CONTROLLER_DISK_MB if is_controller else disk_mb)

    @property
    def nodes(self):
        return self.controllers + self.brokers

    @property
    def bootstrap(self):
        return ",".join(f"{b.machine.address}:{KAFKA}" for b in self.brokers)

    def await_leaders(self, asked, within=30):
        """Until the broker `asked` knows of no partition without a leader."""
        def is_led(partitions):
            return partitions and all(each["leader"] is not None for each in partitions)

        partitions = poll(within, lambda: json.loads(asked.ask("partition", "list", "--json") or "[]"), is_led)
        if not is_led(partitions):
            raise Unled([f"{each['topic']}-{each['partition']}" for each in partitions if each["leader"] is None])

    def start(self, within=30):
        for node in self.nodes:
            node.launch()
        self.await_ready(within)

    def await_ready(self, within=30):
        """Unlike Process.await_ready, this counts from the call, and leaves a node that is not ready running."""
        waiting = list(self.nodes)

        def all_are_ready():
            waiting[:] = [node for node in waiting if not node.is_ready()]
            for node in waiting:
                check(node.alive(), f"{node.name} ended by itself:\n{node.log()[-2000:]}")
            return not waiting

        until("the nodes are ready", within, all_are_ready, every=0.05,
              explain=lambda: "not ready: " + ", ".join(node.name for node in waiting) + "\n" + waiting[0].log()[-2000:])

    def close(self):
        for node in self.nodes:
            node.close()
