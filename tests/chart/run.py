#!/usr/bin/env python3
"""The Helm chart and the plain manifests: what they render to, what they refuse, that they are the same.

usage: run.py [--helm PROGRAM] [--only WORD]      REWRITE=1 writes the goldens anew"""

import argparse
import difflib
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.checks import check, equal
from harness.deps import Missing
from harness.suite import Suite
from harness.tree import ROOT, import_script
from kube import lab

install_manifest = import_script("charts/install_manifest.py")

HERE = os.path.dirname(os.path.abspath(__file__))

CHART = os.path.join(ROOT, "charts/moldau")
CASES = ("default", "namespaced", "full", "bare")
# What the schema or a template must refuse, and a word of the reason.
REFUSED = (
    ({"replica": 2}, "replica"),
    ({"replicas": -1}, "replicas"),
    ({"replicas": "two"}, "replicas"),
    ({"image": {"repository": ""}}, "repository"),
    ({"image": {"pullPolicy": "Sometimes"}}, "pullPolicy"),
    ({"image": {"name": "moldau"}}, "name"),
    ({"watchNamespaces": "payments"}, "watchNamespaces"),
    ({"watchNamespaces": ["Payments"]}, "watchNamespaces"),
    ({"watchNamespaces": ["a", "a"]}, "watchNamespaces"),
    ({"connect": {"tag": "4"}}, "tag"),
    ({"crds": {"keep": False}}, "keep"),
    ({"resources": {"memory": "1Gi"}}, "memory"),
    ({"resources": {"limits": {"memory": "lots"}}}, "memory"),
    ({"podLabels": {"team": 1}}, "podLabels"),
    ({"metrics": {"podMonitor": {"interval": "often"}}}, "interval"),
    ({"metrics": {"prometheusRule": {"runbookBaseUrl": "git.example.com"}}}, "runbookBaseUrl"),
    ({"metrics": {"grafana": {}}}, "grafana"),
    ({"metrics": {"podMonitor": {"enabled": True}, "serviceMonitor": {"enabled": True}}}, "choose one"),
    ({"serviceAccount": {"name": "Not A Name"}}, "name"),
)


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class Chart:
    def __init__(self, program):
        self.program = program

    def helm(self, *words):
        with tempfile.TemporaryDirectory(prefix="moldau-helm-") as home:
            env = {**os.environ, "HELM_CACHE_HOME": home, "HELM_CONFIG_HOME": home, "HELM_DATA_HOME": home}
            if words[0] in ("template", "lint"):  # which have no server to ask
                words = (*words, "--kube-version", "1.34.0")
            return subprocess.run([self.program, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  timeout=60, env=env)

    def render(self, *words):
        result = self.helm("template", "moldau", CHART, "--namespace", "moldau-system", *words)
        equal(result.returncode, 0, f"helm template {words}: {result.stderr[-2000:]}")
        return result.stdout

    def case(self, name):
        return self.render("-f", os.path.join(HERE, f"values/{name}.yaml"))


def documents(text):
    """{kind/name: text}"""
    out = {}
    for document in re.split(r"^---\n", text, flags=re.M):
        kind, name = (re.search(pattern, document, re.M) for pattern in (r"^kind: (\S+)$", r"^  name: (\S+)$"))
        if kind and name:
            out[f"{kind[1]}/{name[1]}"] = document
    return out


def lint(chart):
    for case in CASES:
        result = chart.helm("lint", "--strict", CHART, "-f", os.path.join(HERE, f"values/{case}.yaml"))
        equal(result.returncode, 0, f"helm lint of {case}: {result.stdout[-2000:]}{result.stderr[-2000:]}")


def shortened(text):
    """Without what has its own source: definitions, boards and rules are compared elsewhere."""
    kept = []
    for name, document in documents(text).items():
        if name.startswith("CustomResourceDefinition/"):
            document = f"# {name}: manifests/crds\n"
        elif "-dashboard-" in name:
            document = re.sub(r"(?s)(\.json: \|-\n).*", r"\1    # charts/moldau/dashboards\n", document)
        elif name.startswith("PrometheusRule/"):
            document = re.sub(r"(?s)\nspec:\n.*", "\nspec:  # charts/moldau/alerts\n", document)
        kept.append(document)
    return "---\n".join(kept)


def golden(chart, case):
    got, path = shortened(chart.case(case)), os.path.join(HERE, f"golden/{case}.yaml")
    if os.environ.get("REWRITE"):
        with open(path, "w", encoding="utf-8") as file:
            file.write(got)
    want = read(path)
    check(got == want, f"{case} renders to something else:\n" + "".join(
        difflib.unified_diff(want.splitlines(True), got.splitlines(True), "golden", "now")))


def refuse(chart):
    for values, word in REFUSED:
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            json.dump(values, file)
            file.flush()
            result = chart.helm("template", "moldau", CHART, "-f", file.name)
        check(result.returncode != 0, f"{values} is let in")
        check(word in result.stderr, f"{values}: the refusal does not name it: {result.stderr[-600:]}")
    return f"{len(REFUSED)} wrong values"


def values_are_described():
    """Every value of values.yaml is in the schema and the other way round: nothing is switched by accident."""
    schema = json.loads(read(os.path.join(CHART, "values.schema.json")))
    keys = re.findall(r"^(\w+):", read(os.path.join(CHART, "values.yaml")), re.M)
    equal(sorted(keys), sorted(set(schema["properties"]) - {"global"}), "values")

    def closed(at, path):
        if at.get("type") == "object" and "properties" in at:
            check(at.get("additionalProperties") is False, f"the schema is open at {path}")
            for name, inner in at["properties"].items():
                closed(inner, f"{path}.{name}")
    closed(schema, "values")


def definitions_are_copies():
    """manifests/crds and the chart's copies; and they fit what `kubectl apply` can take."""
    ours = sorted(glob.glob(os.path.join(ROOT, "manifests/crds/*.yaml")))
    theirs = sorted(glob.glob(os.path.join(CHART, "files/crds/*.yaml")))
    equal([os.path.basename(p) for p in ours], [os.path.basename(p) for p in theirs], "definitions")
    check(ours, "there are none")
    for mine, copy in zip(ours, theirs):
        check(read(mine) == read(copy), f"{copy} is not {mine}: copy it")


def definitions_are_kept(chart):
    text = chart.case("default")
    found = {name: doc for name, doc in documents(text).items() if name.startswith("CustomResourceDefinition/")}
    plurals = ("clusterlinks", "clusters", "connectors", "connects", "schemas", "topics", "users")
    equal(sorted(found), [f"CustomResourceDefinition/{each}.moldau.dev" for each in plurals], "definitions rendered")
    for name, document in found.items():
        check("helm.sh/resource-policy: keep" in document, f"{name} would go with the release")
        check("Prune=false,Delete=false" in document and "fluxcd.io/prune: disabled" in document, f"{name} would be pruned")
        check(len(document) < 150_000, f"{name} has {len(document)} bytes")
    check("CustomResourceDefinition" not in chart.case("bare"), "crds.enabled=false renders them")


def definitions_are_guarded(chart):
    """The policies outlive a rollback, and are rendered only where Kubernetes has their kinds."""
    def guards(*words):
        found = {name: text for name, text in documents(chart.render(*words)).items() if "/moldau-crds." in name}
        for name, text in found.items():
            check("helm.sh/resource-policy: keep" in text, f"{name} would go with a rollback")
        return sorted(name.split("/")[0] for name in found)
    validating = ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"]
    equal(guards(), validating, "by default")
    equal(guards("--set", "crds.guard=null"), validating, "with the values of an earlier chart")
    equal(guards("--api-versions", "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"),
          ["MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding", *validating], "with mutating policies")
    for off in "crds.guard", "crds.enabled", "rbac.guardSecrets":
        equal(guards("--set", off + "=false"), [], f"without {off}")


def version_is_the_release():
    """Flux builds a chart again only when its version changes."""
    release = re.search(r"project\(moldau VERSION (\S+)", read(os.path.join(ROOT, "CMakeLists.txt")))[1]
    equal(re.findall(r"^(?:version|appVersion): (\S+)", read(os.path.join(CHART, "Chart.yaml")), re.M), [release] * 2, "versions")


def rights_are_least(chart):
    """No Secrets but past the guard, no wildcards, nothing executed in Pods; and in the namespaced mode nothing beyond the namespaces."""
    roles = secret_rules = 0
    for case in CASES:
        for name, document in documents(chart.case(case)).items():
            if "Role/" not in name:
                continue
            roles += 1
            for word in ('"*"', "'*'", "[*]", "pods/exec", "pods/attach", "escalate", "impersonate", "bind,"):
                check(word not in document, f"{case}: {name} has {word}")
            for verbs in re.findall(r"resources: .*secrets.*\n +verbs: (.*)", document):
                equal((name.split("/")[1], verbs), ("moldau", "[create, patch, delete]"), f"{case}: rights to Secrets")
                secret_rules += 1
    check(roles and secret_rules, f"{roles} roles and {secret_rules} rules for Secrets were found")
    namespaced = documents(chart.case("namespaced"))
    check(any(name.startswith("Role/") for name in namespaced), "no Role in the namespaced mode")
    check(not any(name.startswith("ClusterRole") for name in namespaced), "a ClusterRole in the namespaced mode")


def pods_are_restricted(chart):
    deployment = documents(chart.case("default"))["Deployment/moldau"]
    for line in ("runAsNonRoot: true", "runAsUser: 10001", "seccompProfile: {type: RuntimeDefault}",
                 "allowPrivilegeEscalation: false", "readOnlyRootFilesystem: true", "capabilities: {drop: [ALL]}"):
        check(line in deployment, f"the operator's Pod lacks {line}")
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        check(probe in deployment, f"no {probe}")


def platforms(chart):
    """OpenShift's users, Flux's versions, an umbrella's values."""
    text = documents(chart.render("--api-versions", "security.openshift.io/v1"))["Deployment/moldau"]
    check("10001" not in text and "--assigned-ids" in text, text)
    digest = "sha256:" + "a" * 64
    with tempfile.TemporaryDirectory() as folder:
        chart.helm("package", CHART, "--version", "0.1.0+0123456789ab", "-d", folder + "/charts")
        with open(folder + "/Chart.yaml", "w") as file:
            json.dump({"apiVersion": "v2", "name": "all", "version": "1.0.0",
                       "dependencies": [{"name": "moldau", "version": "*", "condition": "moldau.enabled"}]}, file)
        result = chart.helm("template", "all", folder, "--set", f"moldau.enabled=true,moldau.image.digest={digest},"
                            "global.imageRegistry=mirror.example,global.imagePullSecrets={key},global.other=1")
    for words in "helm.sh/chart: moldau-0.1.0_0123456789ab", f"--image=mirror.example/moldau:dev@{digest}", "- name: key":
        check(words in result.stdout, f"{words} is missing: {result.stderr}")


def connect_images(chart: Chart) -> None:
    """A mirror of the registry applies to the operator's own defaults, also with the values of an earlier chart."""
    text = chart.render("--set", "global.imageRegistry=mirror.example,connect=null")
    for flag, source in ("connect", "plan/cluster/cluster.h"), ("maven", "plan/plugins/plugin_parts.h"):
        default, = re.findall(r'"docker\.io/(\S+)"', read(os.path.join(ROOT, "operator", source)))
        check(f"--{flag}-image=mirror.example/{default}\n" in text, f"the chart does not mirror {default}")
        check(default in read(os.path.join(CHART, "values.yaml")), f"values.yaml does not name {default}")


def boards_and_rules_arrive(chart):
    text = documents(chart.case("full"))
    dashboards = glob.glob(os.path.join(CHART, "dashboards/*.json"))
    check(dashboards, "the chart has no dashboard")
    for path in dashboards:
        name = os.path.basename(path)[:-5]
        document = text[f"ConfigMap/moldau-dashboard-{name}"]
        body = document.split(f"moldau-{name}.json: |-\n", 1)[1]
        equal(json.loads(body), json.loads(read(path)), f"dashboard {name} in its ConfigMap")
    alerts = re.findall(r"alert: (\w+)", read(os.path.join(CHART, "alerts/moldau.yaml")))
    check(alerts, "the chart has no alert")
    equal(sorted(re.findall(r"alert: (\w+)", text["PrometheusRule/moldau"])), sorted(alerts), "alerts of the PrometheusRule")
    check("{{ $labels.pod }}" in text["PrometheusRule/moldau"], "Helm ate Prometheus' templates")
    without_base = chart.render("--set", "metrics.prometheusRule.enabled=true")
    for rules, base in (text["PrometheusRule/moldau"], "https://git.example.com/moldau/blob/main/"), (without_base, ""):
        paths = [f"docs/operations/alerts.md#{name.lower()}" for name in alerts]
        equal(re.findall(r"runbook_url: (\S+)", rules), [base + path for path in paths], "runbook_url")
        equal(re.findall(r"runbook: (\S+)", rules), paths, "runbook")


def install_is_current(chart):
    chart.helm("version")
    for path in install_manifest.PATH, install_manifest.GUARD:
        check(read(path) == install_manifest.text(chart.program, path), f"{path} is not what the chart says: run charts/install_manifest.py")


def reference_is_current():
    try:
        crd_reference = import_script("charts/crd_reference.py")
    except ImportError as error:
        raise Missing(f"{error} (package python3-yaml)") from error
    check(read(crd_reference.PATH) == crd_reference.text(),
          "docs/reference/crd.md is not what manifests/crds says: run charts/crd_reference.py")


def samples_are_named():
    """What NOTES and the documentation tell people to apply is there."""
    count = 0
    for path in (os.path.join(CHART, "templates/NOTES.txt"), os.path.join(ROOT, "docs/operations/kubernetes.md"), os.path.join(ROOT, "README.md")):
        for named in re.findall(r"manifests/[\w./-]*\w", read(path)):
            check(os.path.exists(os.path.join(ROOT, named)), f"{os.path.relpath(path, ROOT)} names {named}, which is not there")
            count += 1
    check(count, "no sample is named")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--helm")
    parser.add_argument("--only", default="")
    arguments = parser.parse_args()
    chart = Chart(arguments.helm or shutil.which("helm") or os.path.join(lab.build(), "helm"))
    suite = Suite("chart", arguments.only, bool(os.environ.get("CI")))
    tests = [("values and schema agree", values_are_described), ("definitions are copies", definitions_are_copies),
             ("the reference is current", reference_is_current), ("samples are there", samples_are_named), ("lint", lambda: lint(chart))]
    tests += [(f"golden {case}", lambda case=case: golden(chart, case)) for case in CASES]
    tests += [("wrong values are refused", lambda: refuse(chart)), ("definitions are kept", lambda: definitions_are_kept(chart)),
              ("definitions are guarded", lambda: definitions_are_guarded(chart)), ("the version is the release", version_is_the_release),
              ("rights are least", lambda: rights_are_least(chart)), ("pods are restricted", lambda: pods_are_restricted(chart)),
              ("dashboards and alerts arrive", lambda: boards_and_rules_arrive(chart)),
              ("platforms", lambda: platforms(chart)), ("images of Connect", lambda: connect_images(chart)),
              ("install.yaml is current", lambda: install_is_current(chart))]
    for name, test in tests:
        suite.run(f"chart: {name}", test)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
