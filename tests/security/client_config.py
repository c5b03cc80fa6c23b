"""Writes the security settings of the test clients."""

import json
import pathlib

from security.secured_node import MODULES, PASSWORD, SECURITY, World


def write_client_config(world: World, listener: str, mechanism: str, tokens: str = "") -> pathlib.Path:
    """Returns a folder with the same settings for Java, for librdkafka and as JSON."""
    folder, ca, own = world.new_folder(), str(world.ca / "ca.crt"), str(world.alice / "both.pem")
    both = {"security.protocol": listener} | ({"sasl.mechanism": mechanism} if mechanism else {})
    java, c = both | {"ssl.truststore.type": "PEM", "ssl.truststore.location": ca}, both | {"ssl.ca.location": ca}
    if mechanism == "OAUTHBEARER":
        java["sasl.jaas.config"] = f'{SECURITY}.{MODULES[mechanism]}LoginModule required clientId="a" clientSecret="b";'
        java["sasl.login.callback.handler.class"] = f"{SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler"
        c |= {
            "sasl.oauthbearer.method": "oidc",
            "sasl.oauthbearer.client.id": "a",
            "sasl.oauthbearer.client.secret": "b",
        }
        java["sasl.oauthbearer.token.endpoint.url"] = c["sasl.oauthbearer.token.endpoint.url"] = tokens
    elif mechanism:
        java["sasl.jaas.config"] = (
            f'{SECURITY}.{MODULES[mechanism]}LoginModule required \\\n  username="alice" password="{PASSWORD}";'
        )
        c |= {"sasl.username": "alice", "sasl.password": PASSWORD}
    else:
        java |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": own}
        c |= {"ssl.certificate.location": own, "ssl.key.location": own}
    for name, settings in ("java", java), ("librdkafka", c):
        (folder / name).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    plain = {"protocol": listener, "mechanism": mechanism, "user": "alice", "password": PASSWORD, "ca": ca, "own": own}
    (folder / "json").write_text(json.dumps(plain | {"token": world.signer.token("alice")}))
    return folder
