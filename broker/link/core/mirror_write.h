// Decides whether a client's batch for a mirror is forwarded or refused. The image may be older or
// newer than the partition's role, so an error is final only if no change of state is under way.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "common/base/ids.h"
#include "common/base/uuid.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

namespace broker {

struct MirrorWrite {
  base::Uuid topic_id;
  std::int32_t partition = 0;
  base::BrokerId receiver;
  bool is_transactional = false;
  base::ProducerId producer_id{-1};
};

struct MirrorRefusal {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string message;
  // The link forwards other writes. An operator should hear of this one, because librdkafka does
  // not show the message.
  bool is_unexpected = false;
};

// Returns the ID under which a producer's batches are forwarded, if the source may have handed out
// its own one too. Every broker derives the same ID, which no allocator reaches.
std::optional<base::ProducerId> forwarded_producer_id(const meta::Image& image,
                                                      base::ProducerId id);

// Returns the name of the link that is to forward the batch.
std::expected<std::string, MirrorRefusal> link_for_write(const meta::Image& image,
                                                         const MirrorWrite& write);

}  // namespace broker
