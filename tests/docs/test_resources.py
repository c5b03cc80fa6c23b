"""Checks the custom resources, field paths, config keys and metrics that a page names against their definitions."""

import functools
import re

from harness.tree import ROOT, import_script

yaml = import_script("charts/crd_reference.py").yaml

TYPES = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}


@functools.cache
def schemas():
    definitions = [yaml.safe_load(path.read_text()) for path in sorted((ROOT / "manifests/crds").glob("*.yaml"))]
    return {each["spec"]["names"]["kind"]: each["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
            for each in definitions}


@functools.cache
def reference(name):
    return set(re.findall(r"\w+(?:\.\w+)*", (ROOT / f"docs/reference/{name}.md").read_text()))


def violations(value, schema, path):
    """Finds what an API server with strict field validation would refuse, apart from CEL rules."""
    if "type" in schema and type(value) is not TYPES[schema["type"]]:
        yield f"{path} is not of type {schema['type']}"
    elif value not in schema.get("enum", [value]):
        yield f"{path} is not one of {schema['enum']}"
    elif isinstance(value, str) and not re.search(schema.get("pattern", ""), value):
        yield f"{path} does not match {schema['pattern']}"
    elif isinstance(value, int) and not schema.get("minimum", value) <= value <= schema.get("maximum", value):
        yield f"{path} is out of range"
    elif isinstance(value, list):
        for item in value:
            yield from violations(item, schema.get("items", {}), path + "[]")
    elif isinstance(value, dict):
        yield from (f"{path}.{key} is required" for key in schema.get("required", []) if key not in value)
        for key, item in value.items():
            if key in schema.get("properties", {}):
                yield from violations(item, schema["properties"][key], f"{path}.{key}")
            elif "properties" in schema:
                yield f"{path}.{key} is not a field"
            elif isinstance(schema.get("additionalProperties"), dict):
                yield from violations(item, schema["additionalProperties"], f"{path}.{key}")


def documents(page):
    """Finds the position and value of each YAML document, in `yaml` blocks and in here-documents named YAML."""
    for block in page.blocks:
        whole = block.info == "yaml" or block.text.startswith(("apiVersion:", "spec:"))
        for text in [block.text] if whole else re.findall(r"<<YAML\n(.*?)^YAML$", block.text, re.M | re.S):
            yield from ((block.start, each) for each in yaml.safe_load_all(text) if isinstance(each, dict))


def invalid_resources(page):
    """A document with only `spec` is part of a Cluster, and one with dotted keys is a node's configuration."""
    problems = []
    for at, document in documents(page):
        if document.get("apiVersion") == "moldau.dev/v1" or list(document) == ["spec"]:
            kind = document.get("kind", "Cluster")
            found = list(violations(document, schemas()[kind], kind))
            # Kafka Connect and its plugins define the settings of workers and connectors.
            keys = {} if kind in ("Connect", "Connector") else document["spec"].get("config", {})
        else:
            found, keys = [], [re.sub(r"^listener\.name\.\w+\.", "", key) for key in document if "." in key]
        found += [f"{key} is not a config" for key in keys if key not in reference("configs")]
        problems += [f"{page.place(at)}: {each}" for each in found]
    return problems


def has_field(schema, names):
    schema = schema.get("items", schema)
    if not names or "properties" not in schema:
        return not names or schema.get("type") == "object"
    return names[0] in schema["properties"] and has_field(schema["properties"][names[0]], names[1:])


def unknown_names(page):
    """Finds code spans that look like one of our fields, config keys or metrics, but are not."""
    foreign = {"spec.claimRef", "spec.volumeName", "spec.kafka.config", "spec.kafka.tieredStorage",
               "status.hostIP",  # Kubernetes' and Strimzi's
               "moldau.version", "moldau.controllers", "moldau.yaml", "moldau.properties"}  # not config keys
    problems = []
    for at, span in page.spans():
        name = re.split(r"[:={ ]", span)[0]
        if re.fullmatch(r"(spec|status)(\.[\w\[\]]+)+", name):
            known = any(has_field(schema, name.replace("[]", "").split(".")) for schema in schemas().values())
        elif re.fullmatch(r"moldau(\.[a-z]+)+", name) and not name.startswith("moldau.dev"):
            known = name in reference("configs")
        elif re.fullmatch(r"moldau(_[a-z]+){2,}", name):
            known = name in reference("metrics") or re.sub("_(bucket|sum|count)$", "", name) in reference("metrics")
        else:
            continue
        if not known and name not in foreign:
            problems.append(f"{page.place(at)}: {name} is not in the reference")
    return problems
