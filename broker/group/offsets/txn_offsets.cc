// Offsets that are committed within transactions (KIP-98), and the replay of offsets.
#include <span>
#include <utility>

#include "broker/group/offsets/offset_rules.h"
#include "broker/group/record_codec.h"
#include "common/base/check.h"

namespace broker::group {

void OffsetRules::end_transaction(const Call& call, const EndTransaction& request, Turn& turn) {
  const AppendNumber marker = log_.append_marker(request, turn);
  for (const auto& group_id : store_.end_transaction(request.producer.id, request.marker.commit)) {
    Group* group = groups_.find(group_id);
    CHECK(group != nullptr);
    group->last_append = marker;
  }
  log_.answer_after(marker, call.token, TransactionEnded{}, turn);
}

void OffsetRules::replay(OffsetRecord record, std::optional<base::ProducerId> producer) {
  if (!record.value) {
    // No coordinator writes a tombstone within a transaction.
    if (!producer) store_.erase(record.group_id, record.at);
    return;
  }
  // A topic that was taken over from another cluster has a new ID, so its offsets go by its name.
  base::Uuid& topic_id = record.value->topic_id;
  if (config_.id_signer && !topic_id.is_signed_by(*config_.id_signer)) topic_id = {};
  groups_.find_or_create(record.group_id).logged = true;
  OffsetStore::Commit commit{std::move(record.at), std::move(*record.value)};
  store_.put(record.group_id, producer, std::span(&commit, 1));
}

void OffsetRules::replay_end(base::ProducerId producer, bool is_committed) {
  store_.end_transaction(producer, is_committed);
}

}  // namespace broker::group
