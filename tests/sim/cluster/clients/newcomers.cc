#include "tests/sim/cluster/clients/newcomers.h"

#include <algorithm>
#include <utility>

#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"

namespace sim {
namespace {

using wire::ErrorCode;

constexpr std::size_t kIdBytes = 250;
constexpr std::size_t kGroupBytes = 800;  // The manual gives this size besides the ID.

}  // namespace

Newcomers::Newcomers(Facts& facts, Kind kind, std::vector<std::string> brokers,
                     std::size_t bytes_max)
    : Keeper(facts, kind == Kind::kGroups ? "new-groups" : "new-ids", std::move(brokers),
             std::to_underlying(kind)),
      kind_(kind),
      accepted_max_(bytes_max / (kIdBytes + (kind == Kind::kGroups ? kGroupBytes : 0))) {}

void Newcomers::ask() {
  std::string id = std::to_string(++tried_);
  id.resize(kIdBytes, '-');
  if (!accepted_.empty() && random_.chance(1, 5)) id = accepted_[random_.below(accepted_.size())];
  if (kind_ == Kind::kTransactionalIds) {
    const wire::InitProducerIdRequest request{.transactional_id = id,
                                              .transaction_timeout_ms = 5000};
    return client_.call<wire::InitProducerIdResponse>(request, 4, [this, id](const auto* response) {
      on_answer(id, response ? response->error_code : ErrorCode::kRequestTimedOut);
    });
  }
  wire::OffsetCommitRequest request{.group_id = id};
  request.topics.push_back({.name = "kept", .partitions = {{.committed_offset = tried_}}});
  client_.call<wire::OffsetCommitResponse>(request, 8, [this, id](const auto* response) {
    on_answer(id, response ? response->topics.at(0).partitions.at(0).error_code
                           : ErrorCode::kRequestTimedOut);
  });
}

void Newcomers::on_answer(const std::string& id, ErrorCode error) {
  const bool is_known = std::ranges::find(accepted_, id) != accepted_.end();
  const ErrorCode refusal =
      kind_ == Kind::kGroups ? ErrorCode::kInvalidCommitOffsetSize : ErrorCode::kPolicyViolation;
  if (error == refusal && !is_known) return confirm();
  if (went_wrong(true, error)) return;
  if (!is_known) accepted_.push_back(id);
  if (accepted_.size() > accepted_max_) return facts_.wrong(name_ + " exceed the limit in bytes");
  soon([this] { ask(); });
}

}  // namespace sim
