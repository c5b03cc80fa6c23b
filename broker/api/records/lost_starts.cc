#include "broker/api/records/lost_starts.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace broker::api {

LostStarts::LostStarts(meta::ImagePtr image) : image_(std::move(image)) {
  for (const auto& [id, loss] : image_->losses()) {
    if (loss->is_acknowledged || loss->end == meta::Loss::kUnknownEnd) continue;
    if (loss->kind == meta::LossKind::kSkipped || loss->kind == meta::LossKind::kDropped)
      losses_.push_back(loss.get());
    if (loss->kind == meta::LossKind::kAborted) aborts_.push_back(loss.get());
  }
  std::ranges::sort(losses_, std::ranges::greater(), &meta::Loss::start);
}

base::Offset LostStarts::start_for_link(const base::Uuid& topic_id, std::int32_t partition,
                                        base::Offset start) const {
  for (const meta::Loss* loss : losses_) {
    if (loss->topic_id == topic_id && loss->partition == partition && start <= loss->end)
      start = std::min(start, loss->start);
  }
  return start;
}

std::vector<Gap> LostStarts::after(const base::Uuid& topic_id, std::int32_t partition,
                                   base::Offset from) const {
  std::vector<Gap> found;
  for (const meta::Loss* loss : losses_) {
    if (loss->topic_id == topic_id && loss->partition == partition && from < loss->end)
      found.push_back({loss->start, loss->end});
  }
  return found;
}

std::vector<Gap> LostStarts::aborted(const base::Uuid& topic_id, std::int32_t partition) const {
  std::vector<Gap> found;
  for (const meta::Loss* loss : aborts_) {
    if (loss->topic_id == topic_id && loss->partition == partition)
      found.push_back({loss->start, loss->end});
  }
  return found;
}

}  // namespace broker::api
