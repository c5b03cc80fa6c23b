"""Reads keys, a region and a time as JSON, and prints the fields that botocore presigns for Amazon MSK.

It runs with a Python that has botocore, and sends nothing."""

import datetime
import importlib
import json
import sys
import urllib.parse
from unittest import mock


def main() -> None:
    auth, requests, credentials = (importlib.import_module(f"botocore.{name}")
                                   for name in ("auth", "awsrequest", "credentials"))
    *keys, region, date = json.load(sys.stdin)
    request = requests.AWSRequest("GET", "https://127.0.0.1/", params={"Action": "kafka-cluster:Connect"})
    with mock.patch.object(auth, "get_current_datetime", return_value=datetime.datetime.fromisoformat(date)):
        auth.SigV4QueryAuth(credentials.Credentials(*keys), "kafka-cluster", region, 900).add_auth(request)
    print(json.dumps({name.lower(): value for name, value in urllib.parse.parse_qsl(request.url.partition("?")[2])}))


if __name__ == "__main__":
    main()
