#include "tests/sim/groups/stream_thread.h"

#include <algorithm>
#include <chrono>
#include <iterator>

namespace sim {
namespace {

using broker::group::StreamsHeartbeat;
using broker::group::StreamsHeartbeatAnswer;
using broker::group::TaskId;
using broker::group::TaskRole;
using wire::ErrorCode;
using StreamsRequest = wire::StreamsGroupHeartbeatRequest;

constexpr std::int64_t kChangelogEnd = 1'000'000;

broker::group::TopicPartition input_of(const TaskId& task) {
  return {kStreamsInputs.at(std::stoul(task.subtopology)), task.partition};
}

// Ownership identifies a partition by one number.
std::int32_t number_of(const TaskId& task) {
  return std::stoi(task.subtopology) * 1'000 + task.partition;
}

ErrorCode commit_error(const GroupAnswer& answer) {
  if (!answer) return answer.error();
  return std::get<broker::group::OffsetsCommitted>(*answer).partitions.at(0).error;
}

void add_topology(StreamsRequest& request) {
  auto& parts = request.topology.emplace().subtopologies;
  parts.resize(kStreamsInputs.size());
  for (std::size_t i = 0; i < parts.size(); ++i) parts[i].subtopology_id = std::to_string(i);
  parts[0].source_topics = {kStreamsInputs[0]};
  parts[0].repartition_sink_topics = {kStreamsInputs[1]};
  parts[1].repartition_source_topics.emplace_back().name = kStreamsInputs[1];
  parts[1].state_changelog_topics.emplace_back().name = "changelog";
  parts[2].source_topics = {kStreamsInputs[2]};
}

}  // namespace

StreamThread::StreamThread(StreamsApplication& application, std::size_t index, std::string process,
                           bool is_static)
    : application_(application),
      name_("t" + std::to_string(index)),
      process_(std::move(process)),
      is_static_(is_static),
      random_(application.world.random("thread " + name_)),
      connection_(application.world, application.server, random_, faulty_, name_,
                  [this] { later(50, 150, &StreamThread::beat); }) {}

// Some threads first join when the faults end, so that the last rebalance has warm-ups.
void StreamThread::start() {
  const std::int64_t from_ms = random_.chance(1, 4) ? 180'000 : 0;
  later(from_ms, from_ms + 10'000, &StreamThread::begin);
}

void StreamThread::retire() {
  connection_.hang_up();
  ++plan_;
  drop_all();
  retired_ = true;
}

void StreamThread::send(std::int16_t version, GroupRequest request, GroupDone next) {
  connection_.send(version, std::move(request), std::move(next), std::chrono::seconds(5));
}

void StreamThread::later(std::int64_t ms_min, std::int64_t ms_max, void (StreamThread::*what)()) {
  const std::chrono::milliseconds pause(random_.between(ms_min, ms_max));
  application_.world.after(pause, [this, plan = ++plan_, what] {
    if (plan == plan_) (this->*what)();
  });
}

void StreamThread::begin() {
  member_id_ = name_ + "-" + std::to_string(++lives_);
  join();
}

void StreamThread::join() {
  drop_all();
  former_.reset();
  epoch_ = 0;
  epochs_before_ = {};
  beat();
}

StreamsHeartbeat StreamThread::heartbeat(std::int32_t epoch) const {
  StreamsHeartbeat ask{.request = {}, .topics = application_.topics};
  StreamsRequest& request = ask.request;
  request.group_id = group();
  request.member_id = member_id_;
  request.member_epoch = epoch;
  if (is_static_) request.instance_id = name_;
  if (epoch < 0) return ask;
  request.active_tasks.emplace();
  request.standby_tasks.emplace();
  request.warmup_tasks.emplace();
  if (epoch > 0) return ask;
  request.rebalance_timeout_ms = 12'000;
  request.process_id = process_;
  request.client_tags.emplace().push_back({.key = "zone", .value = process_ < "p2" ? "a" : "b"});
  add_topology(request);
  return ask;
}

void StreamThread::report(StreamsRequest& request) const {
  const std::array lists = {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks};
  for (const auto& [task, role] : tasks_) {
    auto& list = **lists.at(static_cast<std::size_t>(role));
    if (list.empty() || list.back().subtopology_id != task.subtopology) {
      list.emplace_back().subtopology_id = task.subtopology;
    }
    list.back().partitions.push_back(task.partition);
  }
  if (!application_.reports_offsets) return;
  request.task_offsets.emplace();
  request.task_end_offsets.emplace();
  for (const auto& [task, offset] : application_.state[process_]) {
    request.task_offsets->push_back({task.subtopology, task.partition, offset});
    if (!tasks_.contains(task)) continue;
    request.task_end_offsets->push_back({task.subtopology, task.partition, kChangelogEnd});
  }
}

void StreamThread::beat() {
  StreamsHeartbeat ask = heartbeat(epoch_);
  report(ask.request);
  send(application_.reports_offsets ? 1 : 0, std::move(ask), [this](GroupAnswer answer) {
    if (!answer) return on_error(answer.error());
    on_beaten(std::get<StreamsHeartbeatAnswer>(*answer));
  });
}

void StreamThread::on_beaten(const StreamsHeartbeatAnswer& answer) {
  const auto& response = answer.response;
  if (response.error_code != ErrorCode::kNone) return on_error(response.error_code);
  if (answer.order) create_topics(*answer.order);
  if (epoch_ != response.member_epoch) epochs_before_ = {epochs_before_[1], epoch_};
  epoch_ = response.member_epoch;
  if (response.active_tasks) take(response);
  later(100, 1'500, &StreamThread::tick);
}

// This is the broker's part. The order is lost with a lost response, and may fail for any topic.
void StreamThread::create_topics(const broker::group::CreateStreamsTopics& order) {
  broker::group::StreamsTopicsCreated result{.group_id = group(), .number = order.number};
  for (const auto& topic : order.topics) {
    if (faulty_ && random_.chance(1, 4)) {
      result.failure = "There is no controller";
    } else {
      application_.topics->create(topic.name, topic.partitions);
    }
  }
  application_.server.ask(0, name_, result, [](GroupAnswer) {});
}

void StreamThread::take(const wire::StreamsGroupHeartbeatResponse& response) {
  const std::array lists = {&response.active_tasks, &response.standby_tasks,
                            &response.warmup_tasks};
  revoked_.clear();
  for (const auto& [task, role] : tasks_) revoked_.insert(task);
  broker::group::Tasks given;
  for (std::size_t role = 0; role < lists.size(); ++role) {
    for (const auto& subtopology : lists[role]->value()) {
      for (const std::int32_t partition : subtopology.partitions) {
        const TaskId task{subtopology.subtopology_id, partition};
        if (!given.insert(task).second) {
          application_.world.fail(Verdict::kIncorrect, member_id_ + " got a task in two roles");
        }
        revoked_.erase(task);
        tasks_[task] = static_cast<TaskRole>(role);
        if (tasks_[task] != TaskRole::kActive) positions_.erase(task);
        application_.on_taken(*this, task);
      }
    }
  }
  application_.world.trace("assigned " + member_id_, static_cast<std::uint64_t>(epoch_),
                           given.size());
}

void StreamThread::give_up_revoked() {
  for (const TaskId& task : std::exchange(revoked_, {})) {
    if (const auto position = positions_.extract(task); !position.empty()) {
      former_ = FormerTask{task, position.mapped(), epoch_};
    }
    tasks_.erase(task);
    // The state is either deleted or falls behind.
    auto& state = application_.state[process_];
    if (state.contains(task)) state[task] /= 2;
    if (random_.chance(1, 2)) state.erase(task);
  }
}

void StreamThread::drop_all() {
  tasks_.clear();
  revoked_.clear();
  positions_.clear();
}

void StreamThread::tick() {
  if (faulty_ && random_.chance(1, 30)) return misbehave();
  if (random_.chance(2, 3)) give_up_revoked();
  restore();
  if (random_.chance(1, 2)) return beat();
  for (const auto& [task, role] : tasks_) {
    if (role == TaskRole::kActive && !positions_.contains(task)) return fetch(task);
  }
  if (positions_.empty()) return beat();
  commit();
}

void StreamThread::restore() {
  for (const auto& [task, role] : tasks_) {
    if (task.subtopology != "1") continue;
    std::int64_t& offset = application_.state[process_][task];
    offset = std::min(kChangelogEnd, offset + random_.between(0, kChangelogEnd / 2));
  }
}

void StreamThread::fetch(const TaskId& task) {
  broker::group::FetchOffsets request{.group_id = group(), .partitions = {}};
  request.member_id = member_id_;
  request.member_epoch = epoch_;
  request.partitions.push_back({.at = input_of(task)});
  const std::int64_t floor = application_.ownership.acknowledged(group(), number_of(task));
  send(9, std::move(request), [this, task, floor](GroupAnswer answer) {
    if (!answer) return on_error(answer.error());
    const auto& fetched = std::get<broker::group::FetchedOffsets>(*answer);
    if (fetched.error != ErrorCode::kNone) return on_error(fetched.error);
    const std::int64_t offset = fetched.partitions.at(0).offset;
    application_.ownership.fetched(group(), number_of(task), offset, floor);
    positions_[task] = std::max<std::int64_t>(offset, 0);
    beat();
  });
}

broker::group::CommitOffsets StreamThread::commit_request(const FormerTask& what) const {
  broker::group::CommitOffsets request{
      .group_id = group(), .generation = what.epoch, .member_id = member_id_};
  const auto at = input_of(what.task);
  request.partitions.push_back(
      {.at = at, .topic_id = application_.topics->find(at.topic)->id, .offset = what.position});
  return request;
}

void StreamThread::commit() {
  const auto index = static_cast<std::ptrdiff_t>(random_.below(positions_.size()));
  auto& [task, position] = *std::next(positions_.begin(), index);
  position += random_.between(1, 100);
  const FormerTask what{task, position, epoch_};
  send(9, commit_request(what), [this, what](GroupAnswer answer) {
    const ErrorCode error = commit_error(answer);
    if (error != ErrorCode::kNone) return on_error(error);
    application_.ownership.committed(group(), number_of(what.task), what.position);
    beat();
  });
}

void StreamThread::on_error(ErrorCode error) {
  application_.world.trace(name_ + " gets " + std::string(name(error)));
  switch (error) {
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kFencedMemberEpoch:
    case ErrorCode::kUnreleasedInstanceId:
      drop_all();
      return later(20, 2'000, &StreamThread::join);
    case ErrorCode::kFencedInstanceId:
      drop_all();
      return later(500, 1'500, &StreamThread::begin);
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kGroupIdNotFound:
      return application_.world.fail(
          Verdict::kIncorrect, member_id_ + " got the fatal error " + std::string(name(error)));
    default:  // The coordinator is away, or the epoch has changed.
      return later(20, 200, &StreamThread::beat);
  }
}

void StreamThread::misbehave() {
  switch (random_.below(4)) {
    case 0:  // It leaves.
      drop_all();
      return send(0, heartbeat(is_static_ && random_.chance(1, 2) ? -2 : -1),
                  [this](GroupAnswer) { later(0, 20'000, &StreamThread::begin); });
    case 1:  // It dies.
      drop_all();
      return later(0, 20'000, &StreamThread::begin);
    case 2:
      return beat_late();
    default:
      return commit_late();
  }
}

// It commits for a task that it gave up in an earlier epoch.
void StreamThread::commit_late() {
  if (!former_ || former_->epoch == epoch_) return beat();
  send(9, commit_request(*former_), [this](GroupAnswer answer) {
    if (commit_error(answer) == ErrorCode::kNone) {
      application_.world.fail(Verdict::kIncorrect, member_id_ + " committed for a former task");
    }
    beat();
  });
}

// The last epoch may still be accepted, because a response can be lost, but no earlier one.
void StreamThread::beat_late() {
  if (epochs_before_[0] == 0) return beat();
  send(0, heartbeat(epochs_before_[0]), [this](GroupAnswer answer) {
    if (answer &&
        std::get<StreamsHeartbeatAnswer>(*answer).response.error_code == ErrorCode::kNone) {
      application_.world.fail(Verdict::kIncorrect, member_id_ + " was heard in an old epoch");
    }
    beat();
  });
}

}  // namespace sim
