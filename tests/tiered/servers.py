"""Starts Azurite and Ceph's object gateway on loopback. Both are downloaded into the cache of the tests."""

import base64
import contextlib
import email.utils
import hmac
import http.client
import os
import re
import shutil
import ssl
import uuid
from pathlib import Path

from harness import deps
from harness.minio import ACCESS_KEY, SECRET_KEY, Minio
from harness.ports import free_port
from harness.process import Process, run
from tiered.mocks import make_certificate

ACCOUNT, ACCOUNT_KEY = "tests", base64.b64encode(SECRET_KEY.encode()).decode()


class Azurite(Process):
    """Microsoft's emulator, with the container moldau. With `tls`, it also accepts access tokens."""

    name = "Azurite"
    ready_within = 120

    def __init__(self, folder: str, tls: bool = False) -> None:
        super().__init__(os.path.join(folder, "azurite.log"))
        self.node, self.packages = deps.npm_packages("azurite", str(Path(__file__).with_name("azurite")))
        self.folder, self.port, self.ca_file = folder, free_port(), make_certificate(folder) if tls else None
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        self.environment = {"PATH": os.environ["PATH"], "AZURITE_ACCOUNTS": f"{ACCOUNT}:{ACCOUNT_KEY}"}

    def command(self) -> list[str]:
        words = [self.node, f"{self.packages}/node_modules/.bin/azurite-blob", "--disableTelemetry", "--silent",
                 "--blobHost", "127.0.0.1", "--blobPort", str(self.port), "--location", self.folder]
        if self.ca_file:
            words += ["--oauth", "basic", "--cert", str(self.ca_file), "--key", str(self.ca_file.with_suffix(".key"))]
        return words

    def is_ready(self) -> bool:
        path = f"/{ACCOUNT}/moldau"
        headers = {"x-ms-date": email.utils.formatdate(usegmt=True), "x-ms-version": "2021-02-12"}
        text = "\n".join(["PUT", *[""] * 11, *map(":".join, headers.items()), f"/{ACCOUNT}{path}", "restype:container"])
        signature = base64.b64encode(hmac.digest(SECRET_KEY.encode(), text.encode(), "sha256")).decode()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=90)
        if self.ca_file:
            context = ssl.create_default_context(cafile=self.ca_file)
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=90, context=context)
        with contextlib.closing(connection), contextlib.suppress(OSError):
            connection.request("PUT", f"{path}?restype=container",
                               headers={**headers, "Authorization": f"SharedKey {ACCOUNT}:{signature}"})
            return connection.getresponse().status in (201, 409)
        return False


def ceph_root() -> Path:
    """Unpacks Debian's packages and the libraries that this machine lacks. Installing them would start services."""
    if not shutil.which("apt-get"):
        raise deps.Missing("Ceph is fetched with apt-get, which this machine does not have.")
    folder = Path(deps.CACHE, "ceph")
    packages = ["radosgw", "ceph-mon", "ceph-osd", "ceph-base", "ceph-common", "librados2"]
    with deps.once(str(folder)) as fill:
        if fill:
            plan = deps.call("apt-get", "install", "--simulate", "--no-install-recommends", *packages)
            deps.download("apt-get", "-o", "APT::Sandbox::User=root", "download",
                          *{*packages, *re.findall(r"^Inst ((?:lib|python3-)\S+)", plan, re.M)}, cwd=folder)
            for package in list(folder.glob("*.deb")):
                deps.call("dpkg-deb", "-x", str(package), str(folder))
                package.unlink()
    return folder


class CephDaemon(Process):
    def __init__(self, gateway: "Ceph", *words: str) -> None:
        super().__init__(str(gateway.folder / f"{words[0]}.log"))
        self.name, self.words, self.environment = words[0], list(words), gateway.environment

    def command(self) -> list[str]:
        return [*self.words, "-d"]


class Ceph(Minio):
    """A monitor, one OSD in memory and the gateway, with the keys and the client of `Minio`. It starts only once."""

    name = "Ceph RGW"
    ready_within = 240

    def launch(self) -> None:
        root, cluster_id, monitor = ceph_root(), str(uuid.uuid4()), f"[v2:127.0.0.1:{free_port()}]"
        libraries = next(root.glob("usr/lib/*-linux-gnu"))
        settings = {
            "fsid": cluster_id, "mon_host": monitor, "run_dir": self.folder,
            "admin_socket": "", "log_file": "", "mon_cluster_log_to_file": "false", "crash_dir": self.folder,
            **{f"auth_{who}_required": "none" for who in ("cluster", "service", "client")}, "ms_mon_client_mode": "crc",
            "plugin_dir": libraries / "ceph", "erasure_code_dir": libraries / "ceph/erasure-code",
            "osd_class_dir": libraries / "rados-classes", "mon_data": self.folder / "mon", "mon_data_avail_crit": 0,
            "osd_data": self.folder / "osd", "osd_objectstore": "memstore", "osd_pool_default_size": 1,
            "osd_pool_default_pg_num": 1, "osd_crush_chooseleaf_type": 0, "rgw_data": self.folder,
            "rgw_frontends": f"beast endpoint=127.0.0.1:{self.port}", "rgw_thread_pool_size": 16}
        (self.folder / "ceph.conf").write_text(
            "[global]\n" + "".join(f'{name} = "{value}"\n' for name, value in settings.items()) +
            "[osd]\npublic_addr = 127.0.0.1\ncluster_addr = 127.0.0.1\n")
        self.environment = {"PATH": f"{root}/usr/bin:{os.environ['PATH']}", "CEPH_CONF": str(self.folder / "ceph.conf"),
                            "LD_LIBRARY_PATH": f"{libraries}:{libraries}/ceph:{root}/usr/lib:"
                                               f"{root}/lib/{libraries.name}"}

        def call(*words: object) -> None:
            run(words, env=self.environment, timeout=self.ready_within)

        monitors = self.folder / "monmap"
        call("monmaptool", "--create", "--fsid", cluster_id, "--addv", "a", monitor, monitors)
        call("ceph-mon", "-i", "a", "--mkfs", "--monmap", monitors)
        CephDaemon(self, "ceph-mon", "-i", "a").launch()
        self.environment["PYTHONPATH"] = f"{root}/usr/lib/python3/dist-packages"
        call("ceph", "osd", "create")
        (self.folder / "osd").mkdir()
        call("ceph-osd", "-i", "0", "--mkfs")
        CephDaemon(self, "ceph-osd", "-i", "0").launch()
        call("radosgw-admin", "user", "create", "--uid=tests", "--display-name=tests", f"--access-key={ACCESS_KEY}",
             f"--secret-key={SECRET_KEY}")
        super().launch()

    def command(self) -> list[str]:
        return ["radosgw", "-d"]
