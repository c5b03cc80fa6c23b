"""Reads the security settings that tests/security/client_config.py writes for the Python clients."""

import json
import os
import pathlib
import ssl
from collections.abc import Callable
from typing import Any

FOLDER = os.environ.get("MOLDAU_TEST_LOGIN")


def for_librdkafka() -> dict[str, str]:
    lines = pathlib.Path(FOLDER, "librdkafka").read_text().splitlines() if FOLDER else []
    return dict(line.split("=", 1) for line in lines)


def for_python(provider: type, token: Callable[[str], Any]) -> dict[str, Any]:
    """`provider` is the library's base class for token providers, and `token` converts a token to the library's
    type."""
    if not FOLDER:
        return {}
    login = json.loads(pathlib.Path(FOLDER, "json").read_text())
    context = ssl.create_default_context(cafile=login["ca"])
    context.load_cert_chain(login["own"])
    tokens = type("Tokens", (provider,), {"token": lambda _: token(login["token"])})()
    return {
        "security_protocol": login["protocol"],
        "ssl_context": context,
        "sasl_mechanism": login["mechanism"] or "PLAIN",
        "sasl_plain_username": login["user"],
        "sasl_plain_password": login["password"],
        "sasl_oauth_token_provider": tokens,
    }
