"""Tests keystores and truststores as keytool writes them, on listeners and in profiles."""

import pathlib

from harness import deps
from harness.checks import check, equal
from harness.process import run
from security import keys
from security.peer import disconnects
from security.secured_node import SecuredNode

FOR_KAFKA_TOO = True
STORE_PASSWORD, KEY_PASSWORD = "of-the-store", "of-the-key"


def keytool(command, store, *more):
    quick = ["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"]
    run(["keytool", *quick, command, "-noprompt", "-keystore", store, "-storepass", STORE_PASSWORD, *more])


def shared_store(own: pathlib.Path, trusted: pathlib.Path, kind: str) -> pathlib.Path:
    """Creates one file with the key and chain of `own`, and with the CA `trusted` as a trusted entry."""
    store = own / "store.p12"
    chain = ["-in", own / "both.pem", "-certfile", own / "ca.crt"]
    keys.openssl("pkcs12", "-export", "-name", "own", *chain, "-passout", f"pass:{STORE_PASSWORD}", "-out", store)
    if kind == "JKS":
        source = ["-srckeystore", store, "-srcstorepass", STORE_PASSWORD, "-srcalias", "own"]
        store = own / "store.jks"
        keytool("-importkeystore", store, *source, "-deststoretype", "JKS", "-destkeypass", KEY_PASSWORD)
    keytool("-importcert", store, "-alias", "partner", "-file", trusted / "tls.crt")
    return store


def settings_for(store, declared):
    settings = {"ssl.key.password": KEY_PASSWORD if store.suffix == ".jks" else None}
    for which in "keystore", "truststore":
        settings |= {
            f"ssl.{which}.location": store,
            f"ssl.{which}.password": STORE_PASSWORD,
            f"ssl.{which}.type": declared,
        }
    return settings


def test_one_file_is_keystore_and_truststore(world):
    deps.require_java()
    partners = keys.certificate(world.new_folder(), "/CN=partners")
    partner = keys.certificate(world.new_folder(), "/O=Acme/CN=Alice", partners)
    client = settings_for(shared_store(partner, world.ca, "JKS"), "JKS") | {
        "security.protocol": "SSL",
        "ssl.client.auth": "required",
        "ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1",
        "ssl.trustmanager.algorithm": "PKIX",
    }
    (partner / "client.properties").write_text("".join(f"{key}={value}\n" for key, value in client.items()))
    for kind, declared in ("PKCS12", "JKS"), ("JKS", "PKCS12"):
        store = shared_store(world.server_certificate(world.new_folder()), partners, kind)
        with SecuredNode(world, settings_for(store, declared)) as node:
            node.add_topic("t")
            check(node.peer("SSL", partner).metadata(), f"{kind}: a client of the trusted CA")
            check(disconnects(lambda: node.peer("SSL", world.alice).metadata()), f"{kind}: a client of the server's CA")
            shown = keys.openssl("s_client", "-showcerts", "-connect", f"127.0.0.1:{node.ports['SASL_SSL']}")
            equal(shown.count(b"BEGIN CERTIFICATE"), 2, f"{kind}: the length of the chain")
            profile = ["-b", f"127.0.0.1:{node.ports['SSL']}", "--profile", partner / "client.properties"]
            listed = run([world.moldau, *profile, "topic", "list"]).out
            check("t" in listed.split(), f"{kind}: the topics that a Java client's file sees: {listed}")
