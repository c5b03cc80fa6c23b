#include "broker/link/check/check_call.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/limits.h"
#include "common/admin/requests.h"
#include "common/client/offsets.h"
#include "common/config/load/text_file.h"
#include "proto/link_check.pb.h"

namespace broker {

io::Task<bool> compute_aside(const CheckCall& call, std::move_only_function<void()> work) {
  if (call.is_cancelled()) co_return false;
  const auto signal = std::make_shared<client::Signal>();
  call.node.reactors[0]->executor.blocking(std::move(work), [signal] { signal->notify(); });
  co_return (co_await call.source().wait(signal, std::nullopt)).has_value();
}

std::string reply_text(std::string_view text) {
  std::string shown(text.substr(0, kLinkCheckTextBytesMax));
  if (!config::is_utf8(shown))
    std::ranges::replace_if(shown, [](char c) { return (c & 0x80) != 0; }, '?');
  return shown;
}

std::string cause_of(const client::Error& error) {
  using enum client::Error::Kind;
  std::string hint = error.hint;
  if (error.kind == kMayNeedTls || error.kind == kMayNeedAuthentication ||
      error.kind == kMayNotUseTls) {
    hint = "check that the link has credentials whose security.protocol is that of the listener";
  } else if (error.kind == kTlsUntrusted) {
    hint = "name the source's CA in the credentials, with ssl.truststore.location";
  } else if (error.kind == kTlsAlert) {
    hint = "the source may require a client certificate, which ssl.keystore.location names";
  }
  return hint.empty() ? error.what : error.what + "; " + hint;
}

// Both replies have their error in the same field.
std::string failed_check(wire::ErrorCode code, std::string_view message) {
  proto::VerifyLinkReply reply;
  reply.mutable_error()->set_code(std::to_underlying(code));
  reply.mutable_error()->set_message(reply_text(message));
  return reply.SerializeAsString();
}

std::optional<PairedPartition> pair_partition(const meta::Topic& topic, const ListedTopic& source,
                                              std::int32_t index) {
  const auto at = static_cast<std::size_t>(index);
  if (at >= topic.partitions.size() || at >= source.partitions.size()) return std::nullopt;
  PairedPartition paired{
      .name = {topic.name, index},
      .at_source = {.leader = source.partitions[at].leader},
      .here = {topic.partitions[at].leader.value(), topic.partitions[at].leader_epoch.value()}};
  if (!topic.is_mirror()) paired.promoted_epoch = topic.mirror->promoted_epoch;
  return paired;
}

// This cluster is asked first, so that a mirror is never ahead merely because time has passed.
io::Task<std::vector<client::Try<PartitionBounds>>> read_bounds(
    const CheckCall& call, std::vector<PairedPartition> partitions) {
  enum : std::uint8_t { kMirrorStart, kMirrorEnd, kPromotion, kSourceStart, kSourceEnd, kCount };
  std::vector<std::vector<OffsetQuestion>> questions(kCount);
  for (const PairedPartition& each : partitions) {
    questions[kMirrorStart].push_back({each.name, each.here, client::kEarliest});
    questions[kMirrorEnd].push_back({each.name, each.here, client::kLatest});
    if (each.promoted_epoch)
      questions[kPromotion].push_back({each.name, each.here, each.promoted_epoch->value() - 1});
    questions[kSourceStart].push_back({each.name, each.at_source, client::kEarliest});
    questions[kSourceEnd].push_back({each.name, each.at_source, client::kLatest});
  }
  std::vector<OffsetAnswers> answers(kCount);
  std::vector<io::Task<void>> tasks;
  for (std::size_t i = 0; i < kCount; ++i) {
    client::Client& side = i < kSourceStart ? call.local() : call.source();
    const auto read = i == kPromotion ? read_epoch_ends : read_offsets;
    tasks.push_back(admin::store(read(side, std::move(questions[i])), &answers[i]));
    if (i == kPromotion || i == kSourceEnd) co_await admin::run_all(std::exchange(tasks, {}));
  }
  std::vector<client::Try<PartitionBounds>> results;
  results.reserve(partitions.size());
  const meta::ImagePtr image = call.node.image();
  for (const PairedPartition& each : partitions) {
    std::optional<client::Error> error;
    const auto offset = [&](std::size_t which) {
      const client::Try<std::int64_t>& answer = answers[which].at(each.name);
      if (answer || error) return answer.value_or(0);
      error = answer.error();
      error->what = (which < kSourceStart ? "in this cluster, " : "at the source, ") + error->what;
      return std::int64_t{0};
    };
    PartitionBounds bounds{offset(kSourceStart), offset(kSourceEnd), offset(kMirrorStart),
                           offset(kMirrorEnd)};
    if (each.promoted_epoch) bounds.promoted_at = offset(kPromotion);
    const meta::Topic* topic = image->topic(each.name.first);
    if (topic != nullptr && topic->mirror)
      bounds.stored_promotion = topic->mirror->promotion_offset(each.name.second);
    results.push_back(error ? client::Try<PartitionBounds>(std::unexpect, *error) : bounds);
  }
  co_return results;
}

}  // namespace broker
