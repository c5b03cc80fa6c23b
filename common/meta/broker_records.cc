// Applies BrokerRecord, BrokerChangeRecord and RemoveBrokerRecord, and writes brokers to snapshots.
#include "common/base/mutant.h"
#include "common/meta/records.h"

namespace meta {

void put_broker(const Broker& broker, proto::Snapshot& out) {
  auto* record = out.add_records()->mutable_broker();
  record->set_broker_id(broker.id.value());
  record->set_epoch(broker.epoch.value());
  to_proto(broker.incarnation, record->mutable_incarnation());
  for (const auto& each : broker.listeners) {
    auto* listener = record->add_listeners();
    listener->set_name(each.name);
    listener->set_host(each.host);
    listener->set_port(each.port);
  }
  record->set_rack(broker.rack);
  record->set_fenced(broker.fenced);
  record->set_silent(broker.silent);
  record->set_served(broker.has_served);
  record->set_shutting_down(broker.shutting_down);
  record->set_draining(broker.draining);
  record->set_heartbeats(broker.heartbeats);
  for (base::Uuid id : broker.directories) to_proto(id, record->add_directory_ids());
  for (base::Uuid id : broker.failed_directories) {
    to_proto(id, record->add_failed_directory_ids());
  }
  for (base::Uuid id : broker.full_directories) to_proto(id, record->add_full_directory_ids());
}

ApplyResult<void> Builder::apply_broker(const proto::BrokerRecord& record) {
  auto broker = std::make_shared<Broker>();
  broker->id = base::BrokerId(record.broker_id());
  broker->epoch = base::BrokerEpoch(record.epoch() > 0 ? record.epoch() : next_->offset_.value());
  const BrokerPtr* before = next_->brokers_.find(broker->id);
  if (before && MUTANT("broker-keeps-its-epoch")) broker->epoch = (*before)->epoch;
  broker->incarnation = from_proto(record.incarnation());
  for (const auto& each : record.listeners()) {
    broker->listeners.push_back(
        {each.name(), each.host(), static_cast<std::uint16_t>(each.port())});
  }
  broker->rack = record.rack();
  broker->fenced = record.fenced();
  broker->silent = record.silent();
  broker->has_served = record.served();
  broker->shutting_down = record.shutting_down();
  broker->draining = record.draining();
  broker->heartbeats = record.heartbeats();
  broker->directories = uuids(record.directory_ids());
  broker->failed_directories = uuids(record.failed_directory_ids());
  broker->full_directories = uuids(record.full_directory_ids());
  delta_.brokers.insert(broker->id);
  next_->brokers_.set(broker->id, broker);
  return {};
}

ApplyResult<void> Builder::apply_broker_change(const proto::BrokerChangeRecord& record) {
  const base::BrokerId id(record.broker_id());
  const BrokerPtr* before = next_->brokers_.find(id);
  if (!before) return misfit("a record changes unknown broker " + std::to_string(id.value()));
  if ((*before)->epoch.value() != record.broker_epoch()) return {};
  auto broker = std::make_shared<Broker>(**before);
  if (record.has_fenced()) {
    broker->fenced = record.fenced();
    broker->silent = record.fenced() && record.silent();
  }
  if (record.served()) broker->has_served = true;
  if (record.has_shutting_down()) broker->shutting_down = record.shutting_down();
  if (record.has_draining()) broker->draining = record.draining();
  if (record.has_failed_directories()) {
    broker->failed_directories = uuids(record.failed_directories().ids());
  }
  if (record.has_full_directories()) {
    broker->full_directories = uuids(record.full_directories().ids());
  }
  delta_.brokers.insert(id);
  next_->brokers_.set(id, broker);
  return {};
}

ApplyResult<void> Builder::apply_remove_broker(const proto::RemoveBrokerRecord& record) {
  const base::BrokerId id(record.broker_id());
  if (!next_->brokers_.erase(id)) {
    return misfit("a record removes unknown broker " + std::to_string(id.value()));
  }
  delta_.brokers.insert(id);
  return {};
}

}  // namespace meta
