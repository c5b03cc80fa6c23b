"""`moldau schema`, and schemas in `moldau produce` and `moldau consume`. tests/cli/schemas.txt has their wording."""

import base64
import functools
import json
import os
import signal
import subprocess
import uuid
from pathlib import Path
from typing import Any

from gateway.stack import Stack, running
from harness.checks import check, equal
from harness.ports import free_port
from harness.sanitizer import sanitizer_variables, scaled
from harness.suite import Suite
from harness.wait import until
from security.secured_node import PASSWORD

MONEY = 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }'
ORDER = """syntax = "proto3"; package shop; import "money.proto";
message Order { string id = 1; Money total = 2; } message Refund { string reason = 1; }"""


def record(*fields: dict[str, Any]) -> str:
    return json.dumps({"type": "record", "name": "User", "fields": [{"name": "id", "type": "int"}, *fields]})


def raw(value: bytes, **more: Any) -> str:
    return json.dumps({"value_base64": base64.b64encode(value).decode(), **more}) + "\n"


def bytes_of(printed: dict[str, Any], part: str) -> Any:
    """A schema's ID decides whether a key or a value happens to be UTF-8. A decoded part is returned as it is."""
    if part not in printed:
        return base64.b64decode(printed[part + "_base64"])
    return printed[part].encode() if isinstance(printed[part], str) else printed[part]


class Shell:
    """Runs `moldau` with the URL of a gateway in its environment, so that it never guesses one."""

    def __init__(self, stack: Stack, url: str | None = None, **variables: str) -> None:
        self.program = str(stack.binaries / "moldau")
        self.variables = {"HOME": stack.new_folder(), "MOLDAU_BROKERS": stack.node.bootstrap,
                          "MOLDAU_REGISTRY": url or stack.gateway.url, **sanitizer_variables(), **variables}

    def run(self, words: str, lines: str = "", code: int | None = 0) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([self.program, *words.split()], input=lines, env=self.variables, capture_output=True,
                              text=True, errors="replace", timeout=scaled(120))
        check(code in (None, done.returncode), f"moldau {words} exits with {done.returncode}: {done.stderr}")
        return done

    def json(self, words: str, lines: str = "", code: int = 0) -> Any:
        return json.loads(self.run(words + " --json", lines, code).stdout)

    def records(self, words: str, count: int) -> list[Any]:
        return [json.loads(line) for line in self.run(f"consume {words} -n {count} --json").stdout.splitlines()]

    def file(self, name: str, text: str) -> Path:
        path = Path(self.variables["HOME"], name)
        path.write_text(text)
        return path


def subjects(stack: Stack) -> None:
    shell, subject = Shell(stack), "cli/users-value"
    first = shell.json(f"schema register {subject} -", record())
    equal((first["version"], first["type"], first["created"]), (1, "AVRO", True), "the first version")
    equal(shell.json(f"schema register {subject} -", record()), first | {"created": False}, "the same schema again")
    required = record({"name": "age", "type": "int"})
    check("age" in str(shell.json(f"schema check {subject} -", required, 6)["reasons"]), "the reason names the field")
    check("age" in shell.run(f"schema register {subject} -", required, 6).stderr, "the refusal names the field")
    equal(shell.json(f"schema compatibility {subject} --set forward")["compatibility"], "FORWARD", "the new level")
    second = shell.json(f"schema register {subject} -", required)
    equal(shell.json(f"schema compatibility {subject} --reset")["inherited"], True, "the level after a reset")
    equal([(each["subject"], each["version"]) for each in shell.json("schema list cli/*")], [(subject, 2)], "the list")
    equal(json.loads(shell.run(f"schema get --id {second['id']}").stdout), json.loads(required), "the schema by its ID")

    shell.run(f"schema mode {subject} --set readonly")
    shell.run(f"schema delete {subject} --yes", code=1)
    shell.run(f"schema mode {subject} --reset")
    shell.run(f"schema delete {subject}", code=2)
    equal(shell.json(f"schema delete {subject} --version latest --yes")["versions"], [2], "the deleted version")
    described = shell.json(f"schema describe {subject} --deleted")
    equal([(each["version"], each["deleted"]) for each in described["versions"]], [(1, False), (2, True)], "versions")
    equal(shell.json(f"schema delete {subject} --permanent --yes")["versions"], [1, 2], "the permanent deletion")
    equal(shell.json("schema list cli/* --deleted"), [], "the list afterwards")


def protobuf_with_references(stack: Stack) -> None:
    shell = Shell(stack)
    shell.run("topic create cli-orders cli-orders-copy -p 1")
    shell.run("schema register cli-money -", MONEY)
    order = shell.json("schema register cli-orders-value - --reference money.proto=cli-money", ORDER)
    shell.run("schema register cli-orders-key -", '"string"')
    value = {"id": "a", "total": {"cents": "5"}}
    shell.run("produce cli-orders --value-schema latest --key-schema 1 --key-field id", json.dumps(value))
    shell.run("produce cli-orders --value-message Refund -K : -Z", ':{"reason":"r"}\n:\n')
    prefix = b"\0" + order["id"].to_bytes(4, "big")
    equal(shell.run("consume cli-orders -n 1 -f %V").stdout, f"{len(prefix) + 8}\n", "the size without decoding")
    decoded = shell.records("cli-orders --decode", 3)
    equal([(each["key"], each["value"]) for each in decoded], [("a", value), (None, {"reason": "r"}), (None, None)],
          "the decoded records")
    equal(bytes_of(shell.records("cli-orders --decode-only value", 1)[0], "key")[0], 0, "a key that is not decoded")
    equal(decoded[0]["value_schema"], {"id": order["id"], "type": "PROTOBUF", "name": "shop.Order"}, "the schema")
    shell.run("produce cli-orders-copy -f json --key-subject cli-orders-key --value-schema-id " + str(order["id"]),
              json.dumps(decoded[0]))
    copy, original = (shell.records(topic, 1)[0] for topic in ("cli-orders-copy", "cli-orders"))
    for part in "key", "value":
        equal(bytes_of(copy, part), bytes_of(original, part), "the bytes of a copy through JSON")

    found = stack.gateway.call("GET", "/subjects/cli-orders-value/versions/1",
                               headers={"Confluent-Accept-Unknown-Properties": "true"})
    header = base64.b64encode(b"\1" + uuid.UUID(found["guid"]).bytes + b"\2\2").decode()
    headers = [{"key": "__value_schema_id", "value_base64": header}]
    shell.run("produce cli-orders -f json", raw(b"\n\1g", headers=headers))
    equal(shell.records("cli-orders -d -o 3", 1)[0]["value"], {"reason": "g"}, "a record with the GUID in a header")


def bad_records(stack: Stack) -> None:
    shell = Shell(stack)
    shell.run("topic create cli-bad -p 1")
    prefix = b"\0" + shell.json("schema register cli-bad-value -", record())["id"].to_bytes(4, "big")
    lines = "".join('{"id":"x"}\n' if number == 1500 else f'{{"id":{number}}}\n' for number in range(1, 2501))
    error = shell.run(f"produce cli-bad {shell.file('users', lines)} --value-schema latest", code=1).stderr
    check("line 1500" in error and "no records were sent" in error, error)
    error = shell.run("produce cli-bad --value-schema latest", lines, 1).stderr
    check("1,499 records were acknowledged" in error and "--resume 1501" in error, error)
    shell.run("produce cli-bad --value-schema latest --resume 1501", lines)
    equal([each["value"]["id"] for each in shell.records("cli-bad -d", 2499)],
          [number for number in range(1, 2501) if number != 1500], "the records of both runs")

    shell.run("produce cli-bad -f json", raw(prefix) + raw(b"\0\x7f\0\0\0") + raw(b"plain") + raw(prefix + b"\2"))
    done = shell.run("consume cli-bad -d -o 2499 -n 4 --json", code=1)
    printed = [json.loads(line) for line in done.stdout.splitlines()]
    equal([("value_error" in each, bytes_of(each, "value")) for each in printed],
          [(True, prefix), (True, b"\0\x7f\0\0\0"), (False, b"plain"), (False, {"id": 1})], "the records")
    check("offset 2499" in done.stderr and "offset 2500" in done.stderr, done.stderr)


def groups(stack: Stack) -> None:
    shell = Shell(stack)
    shell.run("topic create cli-group -p 1")
    shell.run("schema register cli-group-value - --type json", '{"type":"integer"}')
    shell.run("produce cli-group --value-schema latest", "1\n2\n")
    error = shell.run(f"consume cli-group -d -g cli-readers --registry 127.0.0.1:{free_port()}", code=1).stderr
    check("cannot reach the schema registry" in error, error)
    # The failed run has committed nothing. Ctrl-C reaches the whole process group.
    with subprocess.Popen([shell.program, "consume", "cli-group", "-d", "-g", "cli-readers"], env=shell.variables,
                          stdout=subprocess.PIPE, text=True, start_new_session=True) as reader:
        assert reader.stdout is not None
        try:
            equal([reader.stdout.readline() for _ in range(2)], ["1\n", "2\n"], "the values")
        finally:
            os.killpg(reader.pid, signal.SIGINT)
        reader.wait(60)  # Leaving the block closes the pipe, which would end the reader with SIGPIPE.
    equal(reader.returncode, 0, "the exit status after Ctrl-C")
    shell.run("produce cli-group --value-schema latest", "3\n")
    equal(shell.run("consume cli-group -d -g cli-readers -n 1").stdout, "3\n", "the record after the committed offset")


def credentials(stack: Stack) -> None:
    ca = str(stack.world.ca / "ca.crt")
    with running(stack.secured.new_gateway({"http.tls.location": stack.world.server}, ca)) as gateway:
        shell = Shell(stack, gateway.url, MOLDAU_PASSWORD=PASSWORD)
        check("ssl.ca.location" in shell.run("schema list", code=1).stderr, "the hint about an unknown CA")
        check("sasl.username" in shell.run(f"schema list -X ssl.ca.location={ca}", code=1).stderr, "the hint at 401")
        profile = shell.file("client.properties", f"schema.registry.url={gateway.url}\nssl.truststore.location={ca}\n"
                                                  "sasl.username=alice\n")
        shell.variables["MOLDAU_REGISTRY"] = stack.gateway.url  # The profile comes first.
        until("alice registers", 60, lambda: shell.run(f"schema register cli-secured-value - --profile {profile}",
                                                       '"int"', None).returncode == 0)
        equal([len(shell.json(f"schema list cli-secured-value {how}")) for how in (f"--profile {profile}", "")], [1, 0],
              "the subject in the two registries")


def many_subjects(stack: Stack) -> None:
    for number in range(450):
        stack.gateway.call("POST", f"/subjects/:.cli{number % 2}:many-{number}/versions", {"schema": '"int"'})
    equal(len(Shell(stack).json("schema list :.cli*")), 450, "the subjects of several pages and contexts")


def run_commands(suite: Suite, stack: Stack) -> None:
    for name, test in (("a subject is registered, checked, changed and deleted", subjects),
                       ("Protobuf with references is produced and consumed", protobuf_with_references),
                       ("bad records are reported, and none is lost", bad_records),
                       ("a group commits only what was printed", groups),
                       ("the profile gives the URL, the CA and the credentials", credentials),
                       *([("the list has every subject", many_subjects)] if stack.long else [])):
        suite.run(f"commands: {name}", functools.partial(test, stack))
