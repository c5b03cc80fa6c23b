"""These steps use the share coordinator, the members of a share group, and the sessions of its consumers."""

from client.compare.areas.groups import coordinator
from client.compare.areas.share_members import ShareGroup
from client.compare.areas.share_sessions import ShareSessions
from client.compare.areas.share_state import ShareState
from client.compare.areas.topics import topic
from client.compare.steps import Run, Steps


def steps(run: Run) -> Steps:
    wide_id = yield from topic(run, "wide", 2)
    yield from topic(run, "narrow")
    queue_id = yield from topic(run, "queue")
    yield from ShareState(run, wide_id, 2).steps()
    for name in ("members", "queue"):
        yield from coordinator(run.name(name))
    yield from ShareGroup(run, "members", {run.name("wide"): 2, run.name("narrow"): 1}).steps()
    yield from ShareSessions(run, run.name("queue"), queue_id).steps()
