"""What the gateway answers for mirrors of ordinary topics and of `_schemas`."""

import json
from typing import Any

from harness.checks import check, equal
from harness.gateway import Gateway
from harness.link import Sites, end_offsets
from harness.process import start_together
from harness.suite import Suite
from link.steps import create_topic, run_tests, two_nodes

RECORDS = "/v1/topics/orders/records"


def schema(name: str) -> dict[str, str]:
    return {"schema": json.dumps({"type": "record", "name": name, "fields": []})}


def register(gateway: Gateway, name: str, status: int = 200) -> Any:
    return gateway.call("POST", f"/subjects/{name}/versions", schema(name), status=status)


def serve_mirrors(sites: Sites) -> None:
    """The target's gateway is older than the link, and so is its producer ID."""
    source, target = (node.bootstrap for node in two_nodes(sites))
    theirs, ours = (Gateway(sites.new_folder(), sites.binaries, bootstrap) for bootstrap in (source, target))
    start_together([theirs, ours])
    create_topic(sites, source, "orders", 1)
    create_topic(sites, target, "local", 1)
    ours.call("POST", "/v1/topics/local/records", "early")
    equal(ours.call("GET", "/subjects"), [], "the subjects before the link")
    ids = [register(theirs, name)["id"] for name in ("First", "Second")]

    link = sites.link(target, "old")
    link.run("create", "--source", source, "--topics", "orders,_schemas")
    link.await_same_logs(source, ["orders", "_schemas"])
    found = link.until("the gateway has the schemas", lambda: ours.call("GET", f"/schemas/ids/{ids[1]}"))
    equal(json.loads(found["schema"])["name"], "Second", "the schema with the source's ID")
    equal(register(ours, "Second")["id"], ids[1], "the ID of a schema that is registered again")
    refused = ours.call("POST", RECORDS, "refused", status=400)
    check("moldau link promote old --topics orders" in refused["message"], refused)
    equal(refused["records"][0]["may_be_written"], False, "whether the refused record may be written")

    link.run("update", "--forward-writes")
    link.until("the gateway's write is forwarded", lambda: ours.call("POST", RECORDS, "forwarded"))
    equal(end_offsets(source, "orders"), [1], "the end of the source's topic")
    schemas_end = end_offsets(source, "_schemas")
    refused = register(ours, "Third", status=422)
    check(refused["error_code"] == 42205 and "the source's registry" in refused["message"], refused)
    equal(end_offsets(source, "_schemas"), schemas_end, "the end of the source's schemas")

    link.run("failover", "--yes")
    third = link.until("the registry takes changes", lambda: register(ours, "Third"))
    equal(third["id"], ids[1] + 1, "the first ID after the promotion")


def run_gateway(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"gateway: mirrors are read-only, and schemas keep their IDs": serve_mirrors})
