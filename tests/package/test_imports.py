"""Converts compose files of secured Kafka clusters, starts each result and connects with the original's credentials.
To be called inside new namespaces of network, mounts and pids. Prints the name of each case that has passed.

usage: test_imports.py IMAGE.tar FOLDER MOLDAU"""

import pathlib
import subprocess
import sys
import tempfile

import yaml
from engine import Engine, sh

IMAGE, FOLDER, MOLDAU = sys.argv[1:]
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule"


def node(name, port, protocol, variables, image="apache/kafka", prefix="KAFKA_", **fields):
    """Returns a broker whose published port is not the one that it listens on."""
    variables = {
        "LISTENERS": "OUT://:9092,IN://:19092",
        "ADVERTISED_LISTENERS": f"OUT://localhost:{port},IN://{name}:19092",
        "LISTENER_SECURITY_PROTOCOL_MAP": f"OUT:{protocol},IN:{protocol}",
        "INTER_BROKER_LISTENER_NAME": "IN",
        **variables,
    }
    environment = {(key if key.startswith("KAFKA_") else prefix + key): value for key, value in variables.items()}
    test = {"test": "nc -z localhost 9092"}
    return {"image": image, "ports": [f"{port}:9092"], "healthcheck": test, "environment": environment, **fields}


def client(port, settings):
    """Returns the command line of `moldau` with a profile of these settings."""
    with tempfile.NamedTemporaryFile("w", suffix=".properties", dir=FOLDER, delete=False) as profile:
        profile.writelines(f"{key}={value}\n" for key, value in settings.items())
    return f"{MOLDAU} -b localhost:{port} --profile {profile.name}"


def sasl(user, password, mechanism="PLAIN"):
    names = "security.protocol", "sasl.mechanism", "sasl.username", "sasl.password"
    return dict(zip(names, ("SASL_PLAINTEXT", mechanism, user, password), strict=True))


def flows(command, replicas=1):
    """Produces and consumes with acks=all and every replica in sync, so the brokers must replicate."""
    sh(f"{command} topic create t -p 1 -r {replicas} -c min.insync.replicas={replicas} --if-not-exists")
    assert sh(f"echo flows | {command} produce t; {command} consume t -e").split()[-1] == "flows"


def refused(command, word):
    done = subprocess.run(f"{command} topic create other", shell=True, capture_output=True, text=True)
    assert done.returncode == 1 and word in done.stderr.lower(), done.stderr


def keystore(folder):
    """Creates a keystore with a certificate for a name that no broker has."""
    sh(f"""mkdir {folder}; cd {folder}; echo secret > pw
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bus -keyout key -out ca.pem 2>&1
        openssl pkcs12 -export -inkey key -in ca.pem -passout file:pw -out bus.p12; chmod -R a+rX .""")
    return {
        "security.protocol": "SSL",
        "ssl.ca.location": folder / "ca.pem",
        "ssl.endpoint.identification.algorithm": "",
    }


def zookeeper_with_jaas_file(folder):
    (folder / "logins.conf").write_text(
        f'KafkaServer {{\n {PLAIN} required user_chief="plum"\n // user_gone="old"\n user_mia="pear";\n}};\n'
        f'Client {{ {PLAIN} required user_zoo="keeper"; }};\n'
    )
    (folder / "logins.conf").chmod(0o644)
    variables = {
        "ZOOKEEPER_CONNECT": "zookeeper:2181",
        "SASL_ENABLED_MECHANISMS": "PLAIN",
        "SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN",
        "OPTS": "-Djava.security.auth.login.config=/conf/logins.conf",
        "AUTHORIZER_CLASS_NAME": "kafka.security.auth.SimpleAclAuthorizer",
        "SUPER_USERS": "User:chief",
    }
    fields = {"volumes": ["./logins.conf:/conf/logins.conf:ro"], "depends_on": ["zookeeper"]}
    yield {"zookeeper": {"image": "zookeeper"}} | {
        f"z{n}": node(f"z{n}", 7000 + n, "SASL_PLAINTEXT", variables | {"BROKER_ID": n}, **fields) for n in range(3)
    }
    flows(client(7000, sasl("chief", "plum")), replicas=3)
    refused(client(7001, sasl("mia", "pear")), "authoriz")
    for user, password in ("gone", "old"), ("zoo", "keeper"):
        refused(client(7001, sasl(user, password)), "authenticat")


def bootstrap_servers_with_a_shared_keystore(folder):
    settings = keystore(folder / "secrets")
    variables = {
        "PROCESS_ROLES": "broker,controller",
        "LISTENERS": "OUT://:9092,IN://:19092,QUORUM://:9093",
        "LISTENER_SECURITY_PROTOCOL_MAP": "OUT:SSL,IN:SSL,QUORUM:PLAINTEXT",
        "CONTROLLER_LISTENER_NAMES": "QUORUM",
        "CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "b0:9093,b1:9093",
        "SSL_KEYSTORE_FILENAME": "bus.p12",
        "SSL_KEYSTORE_CREDENTIALS": "pw",
        "SSL_KEY_CREDENTIALS": "pw",
        "SSL_TRUSTSTORE_FILENAME": "ca.pem",
        "SSL_ENABLED_PROTOCOLS": "TLSv1.2,TLSv1.1,TLSv1",
        "SSL_KEYMANAGER_ALGORITHM": "SunX509",
        "SSL_ENDPOINT_IDENTIFICATION_ALGORITHM": "",
    }
    volumes = ["./secrets:/etc/kafka/secrets:ro"]
    yield {f"b{n}": node(f"b{n}", 7010 + n, "SSL", variables | {"NODE_ID": n}, volumes=volumes) for n in range(2)}
    flows(client(7010, settings), replicas=2)


def secured_controller_with_plaintext_brokers(folder):
    variables = {
        "CONTROLLER_LISTENER_NAMES": "QUORUM",
        "CONTROLLER_QUORUM_VOTERS": "1@quorum:9093",
        "LISTENER_SECURITY_PROTOCOL_MAP": "OUT:PLAINTEXT,QUORUM:SASL_PLAINTEXT",
        "LISTENER_NAME_QUORUM_SASL_ENABLED_MECHANISMS": "PLAIN",
        "SASL_MECHANISM_CONTROLLER_PROTOCOL": "PLAIN",
    }
    controller = variables | {"PROCESS_ROLES": "controller", "NODE_ID": 1, "LISTENERS": "QUORUM://:9093"}
    broker = variables | {
        "PROCESS_ROLES": "broker",
        "NODE_ID": 2,
        "LISTENERS": "OUT://:9092",
        "ADVERTISED_LISTENERS": "OUT://localhost:7020",
        "INTER_BROKER_LISTENER_NAME": "OUT",
    }
    yield {
        "quorum": {"image": "apache/kafka", "environment": [f"KAFKA_{key}={text}" for key, text in controller.items()]},
        "open": node("open", 7020, "PLAINTEXT", broker),
    }
    flows(client(7020, {}))


def bitnami_users(folder):
    variables = {"KAFKA_CLIENT_USERS": "mia,tom", "KAFKA_CLIENT_PASSWORDS": "pear,fig"}
    yield {"users": node("users", 7030, "SASL_PLAINTEXT", variables, "bitnami/kafka:3.9", "KAFKA_CFG_")}
    for mechanism in "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512":
        flows(client(7030, sasl("tom", "fig", mechanism)))
    refused(client(7030, sasl("mia", "fig")), "authenticat")


def main():
    engine = Engine(IMAGE, FOLDER)
    for case in (
        zookeeper_with_jaas_file,
        bootstrap_servers_with_a_shared_keystore,
        secured_controller_with_plaintext_brokers,
        bitnami_users,
    ):
        folder = pathlib.Path(FOLDER, case.__name__)
        folder.mkdir()
        steps = case(folder)  # The case yields its services, and continues once the converted file runs.
        (folder / "compose.yaml").write_text(yaml.safe_dump({"services": next(steps)}))
        engine.create(yaml.safe_load(sh(f"{MOLDAU} config import {folder}/compose.yaml"))["services"], folder)
        engine.up()
        next(steps, None)
        engine.kill()
        print(case.__name__)


main()
