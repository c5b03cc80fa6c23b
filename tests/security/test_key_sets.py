"""Tests key sets from a provider that withdraws keys, redirects, or has an intermediate CA."""

import contextlib
import http.server
import json
import ssl
import threading

from harness.checks import check, equal
from harness.wait import until
from security import keys
from security.peer import disconnects
from security.secured_node import SecuredNode

URL = "sasl.oauthbearer.jwks.endpoint.url"


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append((self.path, self.headers["Authorization"]))
        status, text = self.server.pages[self.path]
        self.send_response_only(status)
        if status in range(300, 400):
            self.send_header("Location", text)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text.encode())


@contextlib.contextmanager
def provider(certificate=None):
    """Serves `pages`, which maps a path to a status and a body or location."""
    with http.server.HTTPServer(("127.0.0.1", 0), Page) as server:
        server.pages, server.asked = {}, []
        server.url = f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate / "both.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def test_a_withdrawn_key_stops_working_at_the_next_fetch(world):
    token, unknown = world.signer.token("alice"), world.signer.token("alice", {"kid": "unknown"})
    without_kid = world.signer.token("alice", {"kid": None})
    with provider() as server:
        server.pages["/keys"] = 200, keys.key_set(world.ec_signer, world.signer)
        with SecuredNode(world, {URL: f"{server.url}/keys"}) as node:
            equal(node.peer().bearer(without_kid)["ErrorCode"], 0, "a token of the second key without kid")
            for page, wanted in (
                ((503, keys.key_set()), 0),
                ((200, keys.key_set()), 58),
                ((200, keys.key_set(world.signer)), 0),
                ((200, json.dumps({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "AA"}]})), 58),
            ):
                server.pages["/keys"] = page
                equal(node.peer().bearer(unknown)["ErrorCode"], 58, "an unknown key, which causes a fetch")
                equal(node.peer().bearer(token)["ErrorCode"], wanted, f"the token after {page}")


def test_redirects_and_an_intermediate_ca(world):
    middle = world.new_folder()
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=middle"
    issuer = ["-CA", world.ca / "tls.crt", "-CAkey", world.ca / "tls.key"]
    keys.openssl(*request.split(), *issuer, "-keyout", middle / "tls.key", "-out", middle / "tls.crt")
    own = keys.certificate(world.new_folder(), "/CN=provider", middle, "IP:127.0.0.1")
    (own / "token").write_text("secret")
    token = world.signer.token("alice")
    with provider(own) as first, provider(own) as second, provider() as plain:
        second.pages["/keys"] = plain.pages["/keys"] = 200, keys.key_set(world.signer)
        first.pages |= {"/a/old": (301, "new"), "/a/new": (302, f"{plain.url}/keys")}
        settings = {
            URL: f"{first.url}/a/old",
            "moldau.jwks.ca.file": middle / "tls.crt",
            "moldau.jwks.token.file": own / "token",
        }
        with SecuredNode(world, settings) as node:
            for location, why in (f"{plain.url}/keys", "from https to http:"), ("/a/old", "more than 5 times"):
                first.pages["/a/new"] = 302, location
                check(disconnects(lambda: node.peer().bearer(token)), f"a token after a redirect to {location}")
                until(why, 30, lambda why=why: why in node.node.log(), every=0.02)
            first.pages["/a/new"] = 307, f"{second.url}/keys"
            equal(node.peer().bearer(token)["ErrorCode"], 0, "a token after two redirects")
        equal({token for _, token in first.asked}, {"Bearer secret"}, "what the configured server was sent")
        equal((set(second.asked), plain.asked), ({("/keys", None)}, []), "what the other servers were sent")
