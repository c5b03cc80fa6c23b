// What the tests of the decisions about cluster links share: three brokers and the link "old".
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {

class DecideLinks : public Decide {
 protected:
  using Status = proto::MirrorPartitionStatus;
  using Action = proto::AlterMirrorsRequest;
  using Outcome = proto::AlterMirrorsReply;
  using State = meta::MirrorState;
  using EditStatus = std::function<void(Status&)>;

  DecideLinks() {
    for (const std::int32_t id : {1, 2, 3}) boot(id);
    EXPECT_EQ(alter(proto::AlterLinkRequest::CREATE, link), ErrorCode::kNone);
  }

  template <class Reply>
  Reply take(Decision<Reply> decision) {
    EXPECT_TRUE(fit_feature_version(decision.records, *image));
    written = decision.records.size();
    if (written > 0) apply(decision.records);
    last_message = decision.reply.error().message();
    return decision.reply;
  }
  static ErrorCode code_of(const auto& reply) {
    return static_cast<ErrorCode>(reply.error().code());
  }

  ErrorCode alter(proto::AlterLinkRequest::Action action, const meta::Link& wanted) {
    proto::AlterLinkRequest request;
    request.set_action(action);
    *request.mutable_link() = meta::record_of(wanted);
    return code_of(take(alter_link(request, *image, reports)));
  }
  void update() { EXPECT_EQ(alter(proto::AlterLinkRequest::UPDATE, link), ErrorCode::kNone); }
  void replace_with_reverse_link() {
    EXPECT_EQ(alter(proto::AlterLinkRequest::DELETE, link), ErrorCode::kNone);
    link.reverse = true;
    EXPECT_EQ(alter(proto::AlterLinkRequest::CREATE, link), ErrorCode::kNone);
  }

  // The source's topic has the leader epoch 7, and partition N begins at the offset 10 N.
  static proto::SyncLinkRequest::Topic source_topic(const std::string& name, int partitions = 2) {
    proto::SyncLinkRequest::Topic topic;
    topic.set_name(name);
    meta::to_proto({5, 5}, topic.mutable_source_topic_id());
    for (int i = 0; i < partitions; ++i) topic.add_first_offsets(std::int64_t{10} * i);
    topic.set_source_leader_epoch(7);
    topic.set_source_replication_factor(3);
    return topic;
  }
  proto::SyncLinkRequest sync_request() const {
    proto::SyncLinkRequest request;
    request.set_broker_id(1);
    request.set_broker_epoch(epoch_of(1));
    request.set_link(link.name);
    request.set_source_cluster_id("source");
    request.set_now_ms(1234);
    return request;
  }
  proto::SyncLinkReply sync(const proto::SyncLinkRequest& request) {
    return take(sync_link(request, *image, settings, reports, random, 0));
  }
  ErrorCode sync(const proto::SyncLinkRequest::Topic& topic) {
    auto request = sync_request();
    *request.add_topics() = topic;
    return code_of(sync(request).topics(0));
  }
  // Asks to take over the local topic "t", which the source has promoted at that epoch.
  ErrorCode take_over(std::int32_t promoted_epoch, int partitions = 2) {
    auto topic = source_topic("t", partitions);
    meta::to_proto(image->topic("t")->id, topic.mutable_reversed_topic_id());
    topic.set_source_promoted_epoch(promoted_epoch);
    topic.set_source_leader_epoch(promoted_epoch + 2);
    return sync(topic);
  }

  // Returns what the broker would report if all its mirrors had caught up with a quiet source.
  proto::ReportLinksRequest report_of(std::int32_t broker, const EditStatus& edit = {}) const {
    proto::ReportLinksRequest request;
    request.set_broker_id(broker);
    request.set_broker_epoch(epoch_of(broker));
    request.add_links()->set_name(link.name);
    if (broker == 1) request.mutable_links(0)->mutable_sync();
    for (const auto& [name, topic] : image->topics()) {
      auto* reported = request.mutable_links(0)->add_topics();
      meta::to_proto(topic->id, reported->mutable_topic_id());
      for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
        if (topic->partitions[i].leader.value() != broker) continue;
        Status& status = *reported->add_partitions();
        status.set_partition(static_cast<std::int32_t>(i));
        status.set_leader_epoch(topic->partitions[i].leader_epoch.value());
        status.set_end_offset(100);
        status.set_source_end_offset(100);
        status.set_quiet_ms(kPromotionQuietMs);
        status.set_producer_id(-1);
        if (edit) edit(status);
      }
    }
    return request;
  }
  ErrorCode send(const proto::ReportLinksRequest& request) {
    return code_of(take(report_links(request, *image, reports, now)));
  }
  void report(const EditStatus& edit = {}) {
    for (const auto& each : {report_of(1, edit), report_of(2, edit), report_of(3, edit)}) {
      EXPECT_EQ(send(each), ErrorCode::kNone);
    }
  }
  // Only partition 1 differs from a report without an edit.
  void report_second(const EditStatus& edit) {
    report([&](Status& status) {
      if (status.partition() == 1) edit(status);
    });
  }
  void report_finished() {
    report([this](Status& status) { status.set_finished_attempt(mirror().attempt); });
  }
  void report_sync(const proto::LinkSyncStatus& status) {
    auto request = report_of(1);
    *request.mutable_links(0)->mutable_sync() = status;
    send(request);
  }

  // Returns the outcome for the first topic.
  Outcome::Outcome ask(Action::Action action, std::int64_t waited_ms = 0) {
    mirrors.set_link(link.name);
    mirrors.set_action(action);
    mirrors.set_waited_ms(waited_ms);
    outcomes = take(alter_mirrors(mirrors, *image, reports, now));
    last_message = outcomes.topics().at(0).reason();
    return outcomes.topics(0).outcome();
  }
  void wait(base::Duration span) {
    now += span;
    if (const auto records = mirrors_step(*image, reports, now); !records.empty()) apply(records);
  }
  proto::DescribeLinksReply describe(const proto::DescribeLinksRequest& request = {}) {
    return take(describe_links(request, *image, reports, now));
  }

  const meta::Mirror& mirror(const std::string& topic = "t") const {
    return image->topic(topic)->mirror.value();
  }
  std::int32_t leader_epoch(std::int32_t index = 0) const {
    return partition("t", index).leader_epoch.value();
  }

  meta::Link link{.name = "old", .source = {"kafka:9092"}, .topics = {"*"}, .acls = true};
  LinkReports reports;
  base::Instant now;
  std::size_t written = 0;  // The last decision had so many records.
  proto::AlterMirrorsRequest mirrors;
  proto::AlterMirrorsReply outcomes;
};

}  // namespace controller::cluster
