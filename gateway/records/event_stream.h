// Sends the records of a topic as server-sent events until the client goes away. The ID of an event
// is a cursor, so a client can resume at any gateway. A stream holds little more than the bytes of
// one write, however far behind its client is.
#pragma once

#include "gateway/records/read_query.h"
#include "gateway/records/reading.h"

namespace gateway {

// It fails only before the stream has begun. Later failures are events.
io::Task<Answer> stream_events(Reading& reading, Call& call, ReadQuery query);

}  // namespace gateway
