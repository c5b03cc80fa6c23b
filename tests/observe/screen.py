"""Computes what the dashboards show, by running their queries in Prometheus and applying their value mappings."""

import json
import math
import os
from typing import Any

from harness.tree import ROOT
from harness.wait import until_equal

DASHBOARDS = os.path.join(ROOT, "charts/moldau/dashboards")
NAMESPACE, CLUSTER = "ns", "demo"
VARIABLES = {"$namespace": NAMESPACE, "$cluster": CLUSTER, "$topic": ".*", "$group": ".*", "$__rate_interval": "30s",
             "$node": "pod"}
# A variable without values is the empty text, which matches a label that is missing.
PLAIN_VARIABLES = {**VARIABLES, "$namespace": "", "$cluster": "", "$node": "instance"}


def dashboard(name: str) -> dict[str, Any]:
    with open(os.path.join(DASHBOARDS, f"{name}.json"), encoding="utf-8") as file:
        return json.load(file)


def panels(name: str) -> list[dict[str, Any]]:
    return [each for panel in dashboard(name)["panels"] for each in panel.get("panels", [panel])]


def labels_of(member: dict[str, Any]) -> dict[str, str]:
    """Returns the labels that the chart's PodMonitors give a node."""
    role, number = member["role"], str(member["id"])
    return {"namespace": NAMESPACE, "moldau_cluster": CLUSTER, "component": role, "node_id": number,
            "pod": f"{CLUSTER}-{role}-{number}"}


def filled(expression: str, variables: dict[str, str]) -> str:
    for variable, value in variables.items():
        expression = expression.replace(variable, value)
    return expression


def questions(name: str, variables: dict[str, str]) -> dict[str, str]:
    """Returns the queries that have data in a healthy cluster under load. A tile that says "Unknown" has none."""
    found = {}
    for panel in panels(name):
        if "noValue" in panel["fieldConfig"]["defaults"]:
            continue  # A table of problems is empty in a healthy cluster.
        for target in panel["targets"]:
            expression = f"({target['expr']}) >= 0" if panel["type"] == "stat" else target["expr"]
            found[f"{name}: {panel['id']} {panel['title']} {target['refId']}"] = filled(expression, variables)
    return found


class Screen:
    def __init__(self, prometheus: Any, name: str, variables: dict[str, str] = VARIABLES) -> None:
        self.prometheus, self.panels, self.variables = prometheus, panels(name), variables

    def shown(self, title: str) -> object:
        """Returns a tile's text or figure, or the set of a table's rows, each as a tuple of its cells."""
        (panel,) = (each for each in self.panels if each["title"] == title and each["type"] != "timeseries")
        series = self.prometheus.ask(filled(panel["targets"][0]["expr"], self.variables))
        if panel["type"] == "table":
            columns = panel["transformations"][0]["options"]["include"]["names"]
            rows = [{**labels, "Value": "Unknown" if math.isnan(value) else value} for labels, value in series]
            return {tuple(row.get(column, "") for column in columns) for row in rows}
        ((_, value),) = series
        words = panel["fieldConfig"]["defaults"]["mappings"][0]["options"]
        return words.get(f"{value:g}", {"text": value})["text"]

    def expect(self, want: dict[str, object]) -> None:
        """Waits until the panels with these titles show all of this at once."""
        until_equal("the dashboard", 90, lambda: {title: self.shown(title) for title in want}, want, every=0.3)
