"""Reads the keys and recorded requests as JSON, and prints the signature that botocore gives each request.

It runs with a Python that has botocore, and sends nothing."""

import importlib
import json
import sys
import urllib.parse


def main() -> None:
    auth, requests, credentials = (importlib.import_module(f"botocore.{name}")
                                   for name in ("auth", "awsrequest", "credentials"))
    access_key, secret_key, region, recorded = json.load(sys.stdin)
    signer = auth.S3SigV4Auth(credentials.Credentials(access_key, secret_key), "s3", region)
    for method, target, headers in recorded:
        # The path and the query are decoded and encoded again, so that their encoding is checked too.
        path, _, query = target.partition("?")
        url = f"http://{headers['host']}{urllib.parse.quote(urllib.parse.unquote(path), '/~')}"
        signed = {name: value for name, value in headers.items()
                  if name.startswith("x-amz-") or name in ("host", "range", "content-md5", "content-type")}
        request = requests.AWSRequest(method, url, signed,
                                      params=dict(urllib.parse.parse_qsl(query, keep_blank_values=True)))
        request.context["timestamp"] = headers["x-amz-date"]
        print(signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request))


if __name__ == "__main__":
    main()
