#include "broker/share/split_request.h"

#include <algorithm>
#include <utility>

#include "broker/share/operation.h"

namespace broker::share {

std::vector<std::shared_ptr<Operation>> SplitRequest::split(Request request,
                                                            std::vector<Part> parts,
                                                            io::Executor& back, Done done) {
  const auto whole =
      std::make_shared<SplitRequest>(request, std::move(parts), back, std::move(done));
  std::vector<Item> items = std::exchange(request.items, {});
  std::vector<std::shared_ptr<Operation>> operations;
  for (Part& part : whole->parts_) {
    Request own = request;
    own.items.reserve(part.items.size());
    for (const std::size_t index : part.items) own.items.push_back(std::move(items[index]));
    operations.push_back(
        std::make_shared<Operation>(*part.home, std::move(own), whole, operations.size()));
    part.operation = operations.back();
  }
  return operations;
}

SplitRequest::SplitRequest(const Request& request, std::vector<Part> parts, io::Executor& back,
                           Done done)
    : parts_(std::move(parts)),
      back_(back),
      unsettled_count_(parts_.size()),
      reading_({.records = request.reading == Request::Reading::kAwait ? 1 : request.records_max,
                .bytes = request.bytes_max,
                .is_strict = request.is_strict,
                .range_records = request.range_records},
               parts_.size()),
      unfinished_count_(parts_.size()),
      answer_{.items = std::vector<Item>(request.items.size())},
      done_(std::move(done)) {}

void SplitRequest::cancel() {
  is_cancelled_ = true;
  resume_all_but(parts_.size());
}

void SplitRequest::reach(std::size_t part, JointReading::Phase phase) {
  if (with_reading([phase](JointReading& reading) { return reading.reach(phase); })) {
    resume_all_but(part);
  }
}

void SplitRequest::settle(std::size_t part) {
  if (--unsettled_count_ == 0) resume_all_but(part);
}

void SplitRequest::resume_all_but(std::size_t part) const {
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    if (i == part || parts_[i].operation.expired()) continue;
    parts_[i].home->post([weak = parts_[i].operation] {
      if (const auto operation = weak.lock()) operation->advance();
    });
  }
}

void SplitRequest::finish(std::size_t part, Answer answer) {
  const base::Lock lock(mutex_);
  for (std::size_t i = 0; i < answer.items.size(); ++i) {
    answer_.items[parts_[part].items[i]] = std::move(answer.items[i]);
  }
  // The durations differ if the group's config has changed between the starts of two parts.
  if (unfinished_count_-- == parts_.size() || answer.lock_duration_ms < answer_.lock_duration_ms) {
    answer_.lock_duration_ms = answer.lock_duration_ms;
  }
  if (unfinished_count_ > 0) return;
  back_.post(
      [done = std::move(done_), whole = std::move(answer_)]() mutable { done(std::move(whole)); });
}

}  // namespace broker::share
