"""Each area generates the steps of a run for one group of APIs."""

from collections.abc import Callable

from client.compare.areas import administration, groups, records, shares, streams_groups, transactions
from client.compare.steps import Run, Steps

AREAS: dict[str, Callable[[Run], Steps]] = {
    "records": records.steps,
    "groups": groups.steps,
    "shares": shares.steps,
    "transactions": transactions.steps,
    "streams-groups": streams_groups.steps,
    "administration": administration.steps,
}
