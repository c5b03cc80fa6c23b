// What OffsetFetch tells consumers of the offsets that a cluster link has copied, or is about to.
// Any reactor may call these functions.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "broker/api/groups/group_ask.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/core/repeated_records.h"
#include "broker/link/sync/first_offsets.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/offset_fetch_request.h"

namespace broker::api {

// One group's part of the request on its way.
struct AskedOffsets {
  static constexpr std::int16_t kTopicIdSince = 10;

  wire::OffsetFetchRequest::OffsetFetchRequestGroup request;
  std::int16_t version = 0;
  meta::ImagePtr image;
  bool require_stable = false;
  // A link reads the offsets as they are stored, with their marks, in order to replace them.
  bool wants_followed = false;
  bool is_link = false;        // The client is another cluster's link, and knows the marks.
  bool wants_repeats = false;  // Some Kafka clients fail at a tagged field that they do not know.
  bool can_commit = false;     // The coordinator has enough replicas in sync to store a repeat.
  group::ReaderId reader = 0;
  // It may be called only while the reply is pending.
  std::function<bool(const meta::Topic&)> may_read;

  bool by_id() const { return version >= kTopicIdSince; }
  const meta::Topic* find(const wire::OffsetFetchRequest::OffsetFetchRequestTopics& topic) const {
    return by_id() ? image->topic(topic.topic_id) : image->topic(topic.name);
  }
  // By name an offset may be read though its topic is gone or not known here yet. But a name that
  // no topic can have is not copied for each of its partitions.
  bool may_have_offsets(const wire::OffsetFetchRequest::OffsetFetchRequestTopics& topic) const {
    return by_id() ? find(topic) != nullptr : !meta::why_bad_topic_name(topic.name);
  }
};

// What the broker must store before the client gets its offsets.
struct OffsetFetchEffects {
  group::CommitOffsets repeats;
  std::vector<meta::Loss> losses;
  std::vector<DeletedPosition> deleted;  // These refer to the image, and may need a loss too.
};

// Consumers do not see the link's marks. Another cluster's link does, and passes them on.
std::string visible_metadata(const AskedOffsets& asked, const group::FetchedOffset& offset);
// Returns how far the group has already read, or would pass lost records, if that is beyond the
// offset, and otherwise 0.
std::int64_t visible_repeat_end(const AskedOffsets& asked, const group::FetchedOffset& offset);
// Returns the partitions whose bounds apply_bounds() needs.
std::set<client::TopicPartition> partitions_to_look_up(const meta::Image& image,
                                                       const AskedOffsets& asked,
                                                       const group::FetchedOffsets& fetched);
// Moves the offsets into their bounds.
OffsetFetchEffects apply_bounds(const meta::Image& image, const AskedOffsets& asked,
                                const std::set<client::TopicPartition>& looked_up,
                                const PromotionOffsets& bounds, group::FetchedOffsets& fetched);
// If that has failed, it refuses the offsets that have a repeat.
void apply_stored_repeats(const AskedOffsets& asked, const GroupAnswer& stored,
                          group::FetchedOffsets& fetched);

// Adds what the coordinator needs to begin or continue a repeat at a client's commit.
void describe_committer(const Context& context, group::CommitOffsets& commit);

// Returns the queries about offsets that a link may still copy, or replace.
std::vector<FirstOffsetQuery> first_offset_queries(const AskedOffsets& asked,
                                                   const GroupAnswer& answer);
// Refuses the query's offsets while they are expected. Overdue ones become provisional.
void apply_first_offset(const AskedOffsets& asked, const FirstOffsetQuery& query, FirstOffset first,
                        group::FetchedOffsets& fetched);

}  // namespace broker::api
