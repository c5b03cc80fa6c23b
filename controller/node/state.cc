#include "controller/node/state.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/meta/apply.h"

namespace controller {
namespace {

std::expected<meta::ImagePtr, std::string> next(const meta::ImagePtr& image,
                                                const raft::Entry& entry) {
  auto step = meta::apply_entry(image, entry.index, entry.term.value(), *entry.data);
  if (!step) return std::unexpected(std::move(step.error()));
  return std::move(step->image);
}

}  // namespace

std::expected<void, std::string> State::install(const raft::Snapshot& snapshot) {
  auto image = meta::decode_snapshot(*snapshot.data);
  if (!image) return std::unexpected(std::move(image.error()));
  committed_ = head_ = std::move(*image);
  return {};
}

std::expected<void, std::string> State::lead(const raft::RaftLog& log) {
  head_ = committed_;
  const raft::Index first = std::max(committed_->offset() + 1, log.first_index());
  for (raft::Index index = first; index <= log.last_index(); index = index + 1) {
    if (auto done = appended(log.at(index)); !done) return done;
  }
  return {};
}

void State::follow() {
  head_ = committed_;
  auto waiting = std::exchange(waiting_, {});
  for (Waiting& each : waiting) each.answer(false);
}

std::expected<void, std::string> State::appended(const raft::Entry& entry) {
  auto image = next(head_, entry);
  if (!image) return std::unexpected(std::move(image.error()));
  head_ = std::move(*image);
  return {};
}

std::expected<void, std::string> State::commit(const std::vector<raft::Entry>& entries) {
  auto rest = entries.begin();
  // The head is the result of the entries up to its own.
  const auto of_head = std::ranges::find(entries, head_->offset(), &raft::Entry::index);
  if (of_head != entries.end()) {
    CHECK(head_->epoch() == of_head->term.value());
    committed_ = head_;
    rest = of_head + 1;
  }
  for (; rest != entries.end(); ++rest) {
    auto image = next(committed_, *rest);
    if (!image) return std::unexpected(std::move(image.error()));
    committed_ = std::move(*image);
    if (head_->offset() < committed_->offset()) head_ = committed_;
  }
  return {};
}

void State::answer() {
  while (!waiting_.empty() && waiting_.front().index <= committed_->offset()) {
    Answer answer = std::move(waiting_.front().answer);
    waiting_.pop_front();
    answer(true);
  }
}

void State::when_committed(raft::Index index, Answer answer) {
  if (index <= committed_->offset() || MUTANT("controller-answers-before-commit")) {
    return answer(true);
  }
  CHECK(waiting_.empty() || waiting_.back().index <= index);
  waiting_.push_back({index, std::move(answer)});
}

}  // namespace controller
