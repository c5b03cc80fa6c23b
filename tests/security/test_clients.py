"""Runs the clients of tests/client through all their steps, with each mechanism on each kind of listener.

A client reads its security settings from the folder that MOLDAU_TEST_LOGIN names."""

import concurrent.futures
import http.server
import json
import threading
import types

from client import clients
from harness.checks import Failed, check, equal
from harness.process import run
from security.client_config import write_client_config
from security.secured_node import MECHANISMS, SecuredNode

FOR_KAFKA_TOO = True
WAYS = [(listener, each) for listener in ("SASL_SSL", "SASL_PLAINTEXT") for each in MECHANISMS] + [("SSL", "")]


def token_server(world):
    body = json.dumps({"access_token": world.signer.token("alice")}).encode()

    class Tokens(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response_only(200)
            self.send_header("Content-Length", len(body))
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(body)

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tokens)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/token"


def can(world, name, mechanism):
    """Debian's librdkafka cannot fetch tokens, and sends its nonce twice, which Kafka 4 refuses."""
    cannot = mechanism == "OAUTHBEARER" or (world.is_kafka and mechanism.startswith("SCRAM"))
    return not (name in ("kcat", "librdkafka") and cannot)


def test_ten_clients_authenticate(world):
    tokens = token_server(world)
    with SecuredNode(world, {"connections.max.reauth.ms": 600_000}) as node:

        def attempt(name, make, listener, mechanism):
            client, login = make(), write_client_config(world, listener, mechanism, tokens)
            client.topic, client.group = (f"{each}.{listener}.{mechanism}" for each in (client.topic, client.group))
            allowed = f"JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={tokens}"
            client.command = [
                "env",
                f"MOLDAU_TEST_LOGIN={login}",
                f"KCAT_CONFIG={login}/librdkafka",
                allowed,
                *client.command,
            ]
            listener_node = types.SimpleNamespace(
                bootstrap=f"127.0.0.1:{node.ports[listener]}", all_logs=node.node.all_logs, brokers_listed=(1,)
            )
            try:
                clients.begin(client, listener_node)
                clients.end(client, listener_node)
            except Failed as failure:
                return f"{name} by {listener} {mechanism}: {str(failure)[-500:]}"

        pairs = [
            (name, make, *way)
            for i, (name, make) in enumerate(clients.all_clients(True))
            for way in (WAYS if world.runs_all else [WAYS[i % len(WAYS)]])
            if can(world, name, way[1])
        ]
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            failed = [each for each in pool.map(lambda pair: attempt(*pair), pairs) if each]
        check(not failed, "\n".join(failed))
        return f"{len(pairs)} pairs of a client and a way in"


def test_the_command_line_gets_in_with_the_files_of_other_clients(world):
    token = world.new_folder() / "token"
    token.write_text(world.signer.token("alice"))
    with SecuredNode(world, {"listener.name.sasl_ssl.plain.connections.max.reauth.ms": 3000}) as node:
        node.add_topic("t")
        for listener, mechanism in WAYS:
            login = write_client_config(world, listener, mechanism)
            ways = [["--profile", login / "java"], ["--command-config", login / "librdkafka"]]
            if mechanism == "OAUTHBEARER":
                ways = [
                    [
                        "-X",
                        f"security.protocol={listener}",
                        "-X",
                        f"sasl.token.file={token}",
                        "-X",
                        f"ssl.ca.location={world.ca}",
                    ]
                ]
            for way in ways:
                listed = run([world.moldau, *way, "topic", "list", "-b", f"127.0.0.1:{node.ports[listener]}"]).out
                check("\nt " in listed, f"{way}: {listed}")
        login = write_client_config(world, "SASL_SSL", "PLAIN")
        moldau = f"{world.moldau} -b localhost:{node.ports['SASL_SSL']} --profile {login}/java"
        slowly = f"for i in $(seq 50); do echo $i; sleep 0.1; done | {moldau} produce t &"
        slowly += f"{moldau} consume t -o beginning -n 50; wait $!"
        equal(run(["bash", "-c", slowly]).out.split(), [str(i) for i in range(1, 51)], "over renewed logins")
        check(world.is_kafka or node.metric('moldau_logins_total{listener="SASL_SSL"') > 11, "no login was renewed")
