"""Reads the alerting rules of the chart."""

import os
import re

from harness.tree import ROOT

RULES = str(ROOT / "charts/moldau/alerts/moldau.yaml")
SELECTOR = re.compile(r"\b(?:moldau_\w+|process_\w+|up)\b(?:\{[^}]*\})?")
NOT_METRICS = {"moldau_cluster"}  # SELECTOR matches these names of labels too.
# These metrics exist only while there is a Connector. test_connect.py checks their names.
OF_CONNECTORS = "moldau_operator_connector_"
# These metrics exist only in a cluster with a bucket.
OF_TIERS = ("moldau_tier_", "moldau_s3_", "moldau_backup_", "moldau_bucket_replication_")


def text() -> str:
    with open(RULES, encoding="utf-8") as file:
        return file.read()


def rules() -> list[tuple[str, str]]:
    """Returns each alert's name and expression. No YAML parser is needed, since every rule begins with those two."""
    found = re.findall(r"- alert: (\w+)\n +expr: (?:>-\n((?: {10}.*\n)+)|(.*)\n)", text())
    return [(name, " ".join((folded or plain).split())) for name, folded, plain in found]


def write_alone(folder: str, alert: str) -> str:
    """Writes a file with only this alert's rule, and returns its path."""
    (rule,) = re.findall(rf"^ {{6}}- alert: {alert}\n(?: {{8}}.*\n)+", text(), re.M)
    path = os.path.join(folder, f"{alert}.yaml")
    with open(path, "w", encoding="utf-8") as file:
        file.write("groups:\n  - name: alone\n    rules:\n" + rule)
    return path


def write_without_delays(folder: str) -> str:
    """Writes a copy of the rules in which every `for` is one second, and returns its path."""
    path = os.path.join(folder, "rules.yaml")
    with open(path, "w") as file:
        file.write(re.sub(r"( +)for: \w+\n", r"\1for: 1s\n", text()))
    return path
