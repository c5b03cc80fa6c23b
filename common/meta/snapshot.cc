// Images as lists of records and back.
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "common/meta/records.h"

namespace meta {
namespace {

// A snapshot is handled in parts of about so many records. Protobuf reads concatenated messages as
// one, so the bytes are the same.
constexpr int kRecordsPerPart = 4096;

// Calls `take` with each part in order. Only the first has the offset and the epoch.
void each_snapshot_part(const Image& image, const auto& take) {
  proto::Snapshot out;
  out.set_offset(image.offset().value());
  out.set_epoch(image.epoch());
  put_cluster(image, out);
  for (const auto& [id, broker] : image.brokers()) put_broker(*broker, out);
  for (const auto& [name, topic] : image.topics()) {
    put_topic(*topic, out);
    if (out.records_size() < kRecordsPerPart) continue;
    put_later_fields(image, out);
    take(out);
    out.Clear();
  }
  for (const auto& [name, configs] : image.brokers_with_configs()) {
    put_configs(proto::CONFIG_RESOURCE_BROKER, name, *configs, out);
  }
  for (const auto& [name, configs] : image.groups_with_configs()) {
    put_configs(proto::CONFIG_RESOURCE_GROUP, name, *configs, out);
  }
  for (const auto& [name, configs] : image.client_metrics_subscriptions()) {
    put_configs(proto::CONFIG_RESOURCE_CLIENT_METRICS, name, *configs, out);
  }
  put_access(*image.access(), out);
  put_links(image, out);
  put_bucket(image, out);
  put_losses(image, out);
  put_later_fields(image, out);
  take(out);
}

// Moves the next fields of a serialized snapshot from `bytes` to `part`.
bool take_snapshot_part(std::string_view& bytes, proto::Snapshot& part) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  for (int i = 0; i < kRecordsPerPart && in.CurrentPosition() < std::ssize(bytes); ++i) {
    if (!google::protobuf::internal::WireFormatLite::SkipField(&in, in.ReadTag())) return false;
  }
  if (!part.ParseFromArray(bytes.data(), in.CurrentPosition())) return false;
  bytes.remove_prefix(static_cast<std::size_t>(in.CurrentPosition()));
  return true;
}

// Applies the first part of a snapshot, and then its serialized rest.
ApplyResult<ImagePtr> build_image(const proto::Snapshot& first, std::string_view rest) {
  const std::string where = "snapshot at " + std::to_string(first.offset()) + ": ";
  Builder builder(std::make_shared<Image>(), base::Offset(first.offset()), first.epoch());
  proto::Snapshot next;
  for (const proto::Snapshot* part = &first;; part = &next) {
    for (const auto& record : part->records()) {
      if (auto applied = builder.apply(record); !applied) return misfit(where + applied.error());
    }
    if (rest.empty()) return builder.finish().image;
    if (!take_snapshot_part(rest, next)) return misfit(where + "a record cannot be read");
  }
}

}  // namespace

proto::Snapshot to_snapshot(const Image& image) {
  proto::Snapshot out;
  each_snapshot_part(image, [&](const proto::Snapshot& part) { out.MergeFrom(part); });
  return out;
}

std::string encode_snapshot(const Image& image) {
  std::string out;
  each_snapshot_part(image, [&](const proto::Snapshot& part) { part.AppendToString(&out); });
  return out;
}

ApplyResult<ImagePtr> from_snapshot(const proto::Snapshot& snapshot) {
  return build_image(snapshot, {});
}

ApplyResult<ImagePtr> decode_snapshot(std::string_view bytes) {
  proto::Snapshot first;
  if (!take_snapshot_part(bytes, first)) return misfit("the snapshot cannot be read");
  return build_image(first, bytes);
}

}  // namespace meta
