// Fields that this release does not know are kept with the record's subject, and written to
// snapshots again. So a later release builds the same image from such a snapshot as from the log.
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <map>

#include "common/meta/access.h"
#include "common/meta/records.h"

namespace meta {
namespace {

// From this number on, a field means the same in a record and in its change record.
constexpr int kSharedFrom = 20;

// Maps the field numbers of a message to the encoded fields.
using EncodedFields = std::map<int, std::string>;

EncodedFields fields_of(const std::string& bytes) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  EncodedFields fields;
  for (std::size_t from = 0; const std::uint32_t tag = in.ReadTag();) {
    if (!WireFormatLite::SkipField(&in, tag)) break;
    const auto to = static_cast<std::size_t>(in.CurrentPosition());
    fields[WireFormatLite::GetTagFieldNumber(tag)].append(bytes, from, to - from);
    from = to;
  }
  return fields;
}

// Tells what a record does to its subject.
enum class Does : std::uint8_t { kState, kChange, kRemove };

// Topic names have no slash, so exactly the subjects of one topic have this prefix.
std::string topic_subject(const std::string& name) { return "topic " + name + "/"; }

std::string topic_subject(const proto::Uuid& id, const Image& image) {
  const Topic* topic = image.topic(from_proto(id));
  return topic_subject(topic == nullptr ? "" : topic->name);
}

std::string config_subject(const proto::ConfigRecord& record) {
  if (record.resource() == proto::CONFIG_RESOURCE_TOPIC)
    return topic_subject(record.name()) + "config " + record.key() + "/";
  return "config " + std::to_string(record.resource()) + " " + record.key() + " " +
         std::to_string(record.name().size()) + " " + record.name() + "/";
}

// A record that has only its key fields identifies its subject.
std::string key_subject(const char* kind, const google::protobuf::MessageLite& key) {
  return kind + std::to_string(key.ByteSizeLong()) + " " + key.SerializeAsString();
}

// Link names have no slash either.
std::string link_subject(const std::string& name) { return "link " + name + "/"; }

std::string link_acl_subject(const std::string& link, const proto::AclRecord& acl) {
  return link_subject(link) + key_subject("acl ", record_of(acl_of(acl)));
}

void with_link_subject(const proto::Record& record, const Image& image, const auto& visit) {
  if (record.has_link()) {
    visit(record.link(), record.link().removed() ? Does::kRemove : Does::kState,
          [](const auto& of) { return link_subject(of.name()); });
  } else if (record.has_link_acl()) {
    visit(record.link_acl(), Does::kState,
          [](const auto& of) { return link_acl_subject(of.link(), of.acl()); });
  } else {
    visit(record.mirror(), Does::kState,
          [&](const auto& of) { return topic_subject(of.topic_id(), image) + "mirror"; });
  }
}

void with_access_subject(const proto::Record& record, const Image& image, const auto& visit) {
  const auto does = [](bool removes) { return removes ? Does::kRemove : Does::kState; };
  if (record.has_acl()) {
    visit(record.acl(), does(record.acl().removed()),
          [](const auto& of) { return key_subject("acl ", record_of(acl_of(of))); });
    if (!record.acl().removed()) return;
    for (const auto& link : *image.links()) {
      visit(record.acl(), Does::kRemove,
            [&](const auto& of) { return link_acl_subject(link.first, of); });
    }
  } else if (record.has_credential()) {
    visit(record.credential(), does(record.credential().removed()), [](const auto& of) {
      return key_subject("user ",
                         record_of(of.user(), auth::Credential{credential_of(of).mechanism}));
    });
  } else {
    visit(record.quota(), does(!record.quota().has_value()), [](const auto& of) {
      return key_subject("quota ", record_of(quota_of(of), std::nullopt));
    });
  }
}

void with_loss_subject(const proto::LossRecord& loss, const auto& visit) {
  visit(loss, loss.removed() ? Does::kRemove : Does::kState,
        [](const auto& of) { return "loss " + std::to_string(of.id()) + "/"; });
}

// Calls `visit(message, does, subject)`; `subject(message)` names what the record is about.
void with_subject(const proto::Record& record, const Image& image, const auto& visit) {
  const auto fixed = [](const char* name) {
    return [name](const auto&) { return std::string(name); };
  };
  const auto broker = [](const auto& of) {
    return "broker " + std::to_string(of.broker_id()) + "/";
  };
  const auto topic = [&](const auto& of) { return topic_subject(of.topic_id(), image); };
  const auto partition = [&](const auto& of) { return topic(of) + std::to_string(of.partition()); };
  switch (record.kind_case()) {
    case proto::Record::kCluster:
      return visit(record.cluster(), Does::kState, fixed("cluster"));
    case proto::Record::kBroker:
      return visit(record.broker(), Does::kState, broker);
    case proto::Record::kBrokerChange: {
      const Broker* known = image.broker(base::BrokerId(record.broker_change().broker_id()));
      if (known == nullptr || known->epoch.value() != record.broker_change().broker_epoch()) return;
      return visit(record.broker_change(), Does::kChange, broker);
    }
    case proto::Record::kRemoveBroker:
      return visit(record.remove_broker(), Does::kRemove, broker);
    case proto::Record::kTopic:
      return visit(record.topic(), Does::kState,
                   [](const auto& of) { return topic_subject(of.name()); });
    case proto::Record::kPartition:
      return visit(record.partition(), Does::kState, partition);
    case proto::Record::kPartitionChange:
      return visit(record.partition_change(), Does::kChange, partition);
    case proto::Record::kRemoveTopic:
      return visit(record.remove_topic(), Does::kRemove, topic);
    case proto::Record::kConfig:
      return visit(record.config(), record.config().has_value() ? Does::kState : Does::kRemove,
                   config_subject);
    case proto::Record::kFeature:
      return visit(record.feature(), record.feature().level() > 0 ? Does::kState : Does::kRemove,
                   [](const auto& of) { return "feature " + of.name() + "/"; });
    case proto::Record::kProducerIds:
      return visit(record.producer_ids(), Does::kState, fixed("producer ids"));
    case proto::Record::kBalancing:
      return visit(record.balancing(), Does::kState, fixed("balancing"));
    case proto::Record::kRelocation:
      return visit(record.relocation(), Does::kState, fixed("relocation"));
    case proto::Record::kAcl:
    case proto::Record::kCredential:
    case proto::Record::kQuota:
      return with_access_subject(record, image, visit);
    case proto::Record::kLink:
    case proto::Record::kLinkAcl:
    case proto::Record::kMirror:
      return with_link_subject(record, image, visit);
    case proto::Record::kBucket:
      return visit(record.bucket(), Does::kState, fixed("bucket"));
    case proto::Record::kLoss:
      return with_loss_subject(record.loss(), visit);
    case proto::Record::kDeletedTopic:  // It is derived from a record that removes its subject.
    case proto::Record::kReplicaDirectories:  // It has many subjects, and is in no snapshot.
    case proto::Record::KIND_NOT_SET:
      return;
  }
}

void note_fields(const std::string& subject, Does does, const std::string& bytes,
                 LaterFields& kept) {
  if (does == Does::kRemove) {
    std::vector<std::string> gone;
    for (const auto& [name, fields] : kept) {
      if (name.starts_with(subject)) gone.push_back(name);
    }
    for (const std::string& name : gone) kept.erase(name);
    return;
  }
  const auto* before = does == Does::kChange ? kept.find(subject) : nullptr;
  EncodedFields fields = before == nullptr ? EncodedFields() : fields_of(**before);
  for (auto& [number, field] : fields_of(bytes)) {
    if (does == Does::kState || number >= kSharedFrom) fields[number] = std::move(field);
  }
  std::string all;
  for (const auto& [number, field] : fields) all += field;
  if (all.empty()) {
    kept.erase(subject);
  } else {
    kept.set(subject, std::make_shared<const std::string>(std::move(all)));
  }
}

// Protobuf's lite runtime keeps unknown fields, but has no accessor for them.
struct UnknownOf : google::protobuf::MessageLite {
  static const std::string& bytes(const google::protobuf::MessageLite& message) {
    return (message.*&UnknownOf::_internal_metadata_)
        .unknown_fields<std::string>(google::protobuf::internal::GetEmptyString);
  }
};

}  // namespace

void keep_later_fields(const proto::Record& record, const Image& image, LaterFields& kept) {
  with_subject(record, image, [&](const auto& message, Does does, const auto& subject) {
    const std::string& unknown = UnknownOf::bytes(message);
    if (!unknown.empty() || !kept.empty()) note_fields(subject(message), does, unknown, kept);
  });
}

void put_later_fields(const Image& image, proto::Snapshot& out) {
  if (image.later_fields().empty()) return;
  for (const proto::Record& record : *out.mutable_records()) {
    with_subject(record, image,
                 [&]<class Message>(const Message& message, Does, const auto& subject) {
                   const auto* fields = image.later_fields().find(subject(message));
                   if (fields != nullptr) const_cast<Message&>(message).MergeFromString(**fields);
                 });
  }
}

}  // namespace meta
