"""Finds the offsets that librdkafka leaves out of its delivery reports.

When a batch of an idempotent producer waits for a retry and a later batch succeeds, the broker must have the earlier
one too. librdkafka then reports its records as delivered, without offsets, and does not send them again."""


def with_all_offsets(reported: dict[int, int | None]) -> dict[int, int]:
    """Takes the offsets of a partition's records by their numbers. The partition must have no other producer.

    A record without an offset must be stored directly before the next one, so its place can still be checked."""
    offsets: dict[int, int] = {}
    following = None
    for number in sorted(reported, reverse=True):
        offset = reported[number]
        if offset is None:
            if following is None:
                raise ValueError(f"record {number} was acknowledged without an offset, and no later record explains it")
            offset = following - 1
        offsets[number] = following = offset
    return offsets
