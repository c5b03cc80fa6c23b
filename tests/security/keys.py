"""Creates certificates and signed tokens with the openssl program, and not with the code under test."""

import base64
import json
import pathlib
import subprocess
import time
from typing import Any

ISSUER, AUDIENCE = "https://issuer.example", "moldau"


def openssl(*arguments: object, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *map(str, arguments)], input=stdin, capture_output=True, check=True).stdout


def certificate(folder: pathlib.Path, subject: str, by: pathlib.Path | None = None, names: str = "") -> pathlib.Path:
    """Fills the folder with tls.key, tls.crt, ca.crt and both.pem. Without `by`, the certificate is a CA."""
    folder.mkdir(parents=True, exist_ok=True)
    more = (
        ["-CA", by / "tls.crt", "-CAkey", by / "tls.key", "-addext", "basicConstraints=CA:FALSE"]
        if by
        else ["-addext", "keyUsage=keyCertSign"]
    )
    if names:
        more += ["-addext", f"subjectAltName={names}"]
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -utf8 -days 2"
    openssl(*request.split(), "-subj", subject, "-keyout", folder / "tls.key", "-out", folder / "tls.crt", *more)
    (folder / "ca.crt").write_bytes(((by or folder) / "tls.crt").read_bytes())
    (folder / "both.pem").write_bytes((folder / "tls.key").read_bytes() + (folder / "tls.crt").read_bytes())
    return folder


def encoded(part: bytes | dict[str, Any]) -> str:
    data = part if isinstance(part, bytes) else json.dumps({k: v for k, v in part.items() if v is not None}).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Signer:
    """This is one key of a token issuer. It is a P-256 key if its name begins with "ec", and otherwise an RSA key."""

    def __init__(self, folder: pathlib.Path, name: str) -> None:
        self.name, self.file = name, folder / f"{name}.key"
        if name.startswith("ec"):
            openssl("ecparam", "-genkey", "-name", "prime256v1", "-out", self.file)
            point = openssl("ec", "-in", self.file, "-pubout", "-outform", "DER")[-64:]
            self.public = {"kty": "EC", "crv": "P-256", "x": encoded(point[:32]), "y": encoded(point[32:])}
        else:
            openssl("genrsa", "-out", self.file, 2048)
            modulus = openssl("rsa", "-in", self.file, "-noout", "-modulus").decode().split("=")[1]
            self.public = {"kty": "RSA", "n": encoded(bytes.fromhex(modulus)), "e": "AQAB"}
        self.public |= {"kid": name, "use": "sig"}

    def token(self, user: str | None, header: dict[str, Any] | None = None, **claims: Any) -> str:
        """Returns a signed token. A claim or header field that is None is left out."""
        now = int(time.time())
        head = {"alg": "ES256" if "x" in self.public else "RS256", "kid": self.name, **(header or {})}
        body = {"sub": user, "iss": ISSUER, "aud": [AUDIENCE], "iat": now, "exp": now + 3600, **claims}
        text = f"{encoded(head)}.{encoded(body)}"
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:32"] if head["alg"] == "PS256" else []
        signature = openssl("dgst", "-sha256", "-sign", self.file, *padding, stdin=text.encode())
        if "x" in self.public:  # JWS has the two numbers side by side, and not in DER.
            end = 4 + signature[3]
            signature = b"".join(each[-32:].rjust(32, b"\0") for each in (signature[4:end], signature[end + 2 :]))
        return f"{text}.{encoded(signature)}"


def key_set(*signers: Signer) -> str:
    return json.dumps({"keys": [each.public for each in signers]})
