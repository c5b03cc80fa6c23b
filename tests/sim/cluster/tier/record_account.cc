#include "tests/sim/cluster/tier/record_account.h"

#include "common/meta/tier/loss.h"

namespace sim {

std::optional<std::string> find_silent_loss(const RecordAccount& account,
                                            const meta::Image& image) {
  for (const auto& [offset, value] : account.acknowledged) {
    const auto found = account.readable.find(offset);
    const bool is_missing = found == account.readable.end();
    if (is_missing ? offset < account.expired_below : found->second == value) continue;
    if (end_of_losses(image, account.topic, account.partition, offset) > offset) continue;
    return "offset " + std::to_string(offset) + " of " + account.topic + "-" +
           std::to_string(account.partition) + (is_missing ? " is gone" : " has another record") +
           ", and no loss names it";
  }
  return std::nullopt;
}

std::int64_t end_of_losses(const meta::Image& image, const std::string& topic,
                           std::int32_t partition, std::int64_t from) {
  for (std::int64_t before = -1; before != from;) {
    before = from;
    for (const auto& [id, loss] : image.losses()) {
      if (loss->kind == meta::LossKind::kApplication || loss->topic != topic) continue;
      // It has no end, and would excuse the loss of any later record.
      if (loss->kind == meta::LossKind::kUnclean) continue;
      if (loss->partition >= 0 && loss->partition != partition) continue;
      if (loss->start.value() <= from && from < loss->end.value()) from = loss->end.value();
    }
  }
  return from;
}

}  // namespace sim
