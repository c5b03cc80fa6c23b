"""Runs the steps of a transcript, and returns what a script could rely on: exit statuses, records, JSON and HTTP
statuses. Text for people is left out."""

import json
import re
import tempfile
import urllib.parse
from pathlib import Path
from typing import Any

from harness.checks import check
from harness.gateway import HttpClient
from harness.transcript import Shell

Seen = dict[str, Any]

# A line can have several commands, so these functions log each one's status, and what it sends down a pipe or into a
# file. They drop text for people that would become the step's output. The attempts of `soon` are not logged.
SPY = r"""
is_captured() { ! [[ /dev/fd/$1 -ef /dev/null || /dev/fd/$1 -ef $spy/$1 ]]; }
eval "un$(declare -f soon)"
soon() { is_waiting=1 unsoon "$@"; local status=$?; echo "$status data soon" >>$spy/calls; return $status; }
moldau() {
  [[ $is_waiting ]] && { command moldau "$@"; return; }
  local status kind=data
  is_captured 2 && kind=text
  if [[ $1 == consume || $1 == produce || " $* " == *" --json "* ]]; then
    command moldau "$@"
  elif is_captured 1; then
    kind=text; command moldau "$@"
  else
    command moldau "$@" >/dev/null
  fi
  status=$?
  echo "$status $kind $1" >>$spy/calls
  return $status
}
"""


def parse(text: str) -> Any:
    """Returns a JSON value, or a list with an element for each line. Lines that are JSON objects are parsed."""
    def value_or_text(part: str) -> Any:
        try:
            return json.loads(part) if part.startswith(("{", "[")) else part
        except ValueError:
            return part

    whole = value_or_text(text)
    return [value_or_text(line) for line in text.splitlines()] if isinstance(whole, str) else whole


class Observer:
    def __init__(self, shell: Shell) -> None:
        self.shell = shell
        self.tokens: dict[str, str] = {}

    def step(self, sign: str, command: str) -> Seen:
        if sign == "&":
            self.shell.start(command)
            return {}
        return self.request(command) if sign == ">" else self.command(command)

    def decode(self, output: bytes) -> str:
        return output.decode(errors="backslashreplace").replace(str(self.shell.folder), "$HOME")

    def command(self, command: str) -> Seen:
        with tempfile.TemporaryDirectory(prefix="moldau-spy-") as spy:
            with open(f"{spy}/1", "ab") as out, open(f"{spy}/2", "ab") as errors, open(f"{spy}/calls", "ab"):
                status = self.shell.run(f"spy={spy}{SPY}{command}", out, errors).returncode
            calls = [line.split(" ", 2) for line in Path(spy, "calls").read_text().splitlines()]
            output = self.decode(Path(spy, "1").read_bytes())
        check(status != 124, f"this command did not end: {command}")
        seen: Seen = {}
        # Whether a writer notices that its pipe was closed is a matter of timing.
        if re.search(r"\| (head|grep -q)", command):
            return seen
        # The commands of a pipeline end in any order, so each name has a list of its own.
        for code, _, name in calls:
            seen.setdefault("exit", {}).setdefault(name, []).append(int(code))
        is_data = all(kind == "data" for _, kind, _ in calls) and any(name != "soon" for _, _, name in calls)
        if is_data and not re.search(r"--json.*\| grep", command):  # A new field could match too.
            is_records = "moldau consume" in command and not re.search("-f json|--json", command)
            seen["output"] = output.splitlines() if is_records else parse(output)
        return seen

    def request(self, line: str) -> Seen:
        """Sends `METHOD PATH [CONTENT-TYPE BODY]` to the port $P2.

        $cursor, $receipt and $cluster_id in the path are the last ones received."""
        method, path, kind, body = [*line.split(" ", 3), "", ""][:4]
        path = re.sub(r"\$(\w+)", lambda name: urllib.parse.quote(self.tokens.get(name[1], ""), safe=""), path)
        reply = HttpClient(int(self.shell.ports["P2"])).request(method, path, body.replace("<LF>", "\n") or None,
                                                                {"Content-Type": kind} if kind else {})
        self.tokens.update(re.findall(r'"(cursor|receipt|cluster_id)": ?"([^"]*)"', reply.text))
        return {"status": reply.status, "type": reply.headers.get_content_type(),
                "body": parse(self.decode(reply.body))}
