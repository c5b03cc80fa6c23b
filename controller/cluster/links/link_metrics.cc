#include "controller/cluster/links/link_metrics.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>

#include "common/base/text.h"
#include "common/meta/link.h"
#include "controller/cluster/links/limits.h"

namespace controller::cluster {
namespace {

using GaugedLink = proto::DescribeLinksReply::Link;
using GaugedTopic = proto::DescribeLinksReply::Topic;
using EmitGauge = LinkGauge::Emit;
using TopicFigure = double (*)(const GaugedTopic&);

// The index is a meta::MirrorState.
constexpr std::array kMirrorStateLabels{"mirroring", "resyncing", "promoting", "promoted",
                                        "failed_over"};

double lag_records_of(const GaugedTopic& topic) { return static_cast<double>(topic.lag_records()); }
double lag_seconds_of(const GaugedTopic& topic) {
  return static_cast<double>(topic.lag_ms()) / 1000;
}
double problems_of(const GaugedTopic& topic) { return topic.partitions_with_problems(); }
double unknown_of(const GaugedTopic& topic) { return topic.partitions_unknown(); }

// The figures of a promoted topic are from the past, so no gauge counts them.
std::vector<const GaugedTopic*> mirrors_of(const GaugedLink& link) {
  std::vector<const GaugedTopic*> mirrors;
  for (const GaugedTopic& topic : link.topics()) {
    if (!meta::mirror_of(topic.mirror()).is_promoted()) mirrors.push_back(&topic);
  }
  return mirrors;
}

template <TopicFigure kFigure>
void show_sum(const GaugedLink& link, const EmitGauge& emit) {
  double sum = 0;
  for (const GaugedTopic* topic : mirrors_of(link)) sum += kFigure(*topic);
  emit({}, sum);
}

// All gauges name the same topics.
template <TopicFigure kFigure>
void show_each(const GaugedLink& link, const EmitGauge& emit) {
  std::vector<const GaugedTopic*> mirrors = mirrors_of(link);
  if (mirrors.size() > kTopicsWithGaugesMax) {
    std::ranges::sort(mirrors, std::greater(), [](const GaugedTopic* topic) {
      return std::tuple(topic->partitions_with_problems(), topic->lag_ms(), topic->lag_records(),
                        std::string_view(topic->name()));
    });
    mirrors.resize(kTopicsWithGaugesMax);
  }
  for (const GaugedTopic* topic : mirrors) emit({{"topic", topic->name()}}, kFigure(*topic));
}

void show_lag_seconds(const GaugedLink& link, const EmitGauge& emit) {
  double most = 0;
  for (const GaugedTopic* topic : mirrors_of(link)) most = std::max(most, lag_seconds_of(*topic));
  emit({}, most);
}

void show_states(const GaugedLink& link, const EmitGauge& emit) {
  std::array<double, kMirrorStateLabels.size()> counts{};
  for (const GaugedTopic& topic : link.topics()) {
    ++counts.at(static_cast<std::size_t>(topic.mirror().state()));
  }
  for (std::size_t state = 0; state < counts.size(); ++state) {
    emit({{"state", kMirrorStateLabels.at(state)}}, counts.at(state));
  }
}

void show_problems(const GaugedLink& link, const EmitGauge& emit) {
  using Status = proto::MirrorPartitionStatus;
  std::array<double, Status::Problem_ARRAYSIZE> counts{};
  for (const GaugedTopic* topic : mirrors_of(link)) {
    for (const Status& status : topic->partitions()) {
      if (Status::Problem_IsValid(status.problem())) {
        ++counts.at(static_cast<std::size_t>(status.problem()));
      }
    }
  }
  for (std::size_t problem = Status::NONE + 1; problem < counts.size(); ++problem) {
    const std::string& name = Status::Problem_Name(static_cast<Status::Problem>(problem));
    emit({{"problem", base::to_lower(name)}}, counts.at(problem));
  }
}

void show_paused(const GaugedLink& link, const EmitGauge& emit) {
  emit({}, link.link().paused() ? 1 : 0);
}

void show_topics_skipped(const GaugedLink& link, const EmitGauge& emit) {
  const auto is_topic = [](const auto& each) { return each.kind() == "topic"; };
  emit({}, static_cast<double>(std::ranges::count_if(link.sync().skipped(), is_topic)));
}

void show_groups_behind(const GaugedLink& link, const EmitGauge& emit) {
  emit({}, link.sync().groups_behind());
}

void show_groups_age(const GaugedLink& link, const EmitGauge& emit) {
  if (!link.has_sync() || link.sync().groups_age_ms() < 0) return;
  emit({},
       static_cast<double>(link.sync().groups_age_ms() + link.sync().offsets_delay_ms()) / 1000);
}

void show_errors(const GaugedLink& link, const EmitGauge& emit) {
  emit({}, link.errors_size() + (link.sync().error().empty() ? 0 : 1));
}

constexpr LinkGauge kLinkGauges[] = {
    {"moldau_link_paused",
     "1 for a cluster link that is paused, 0 for one that runs. Only the active controller exports "
     "the gauges of links.",
     show_paused},
    {"moldau_link_topics", "A link's topics by state.", show_states},
    {"moldau_link_topics_skipped",
     "Topics that match a link's patterns but that it does not copy. The count ends at about 200.",
     show_topics_skipped},
    {"moldau_link_lag_records", "Records at the source that a link's mirrors do not have yet.",
     show_sum<lag_records_of>},
    {"moldau_link_lag_seconds",
     "A link's mirrors have every record that the source had so long ago.", show_lag_seconds},
    {"moldau_link_partitions_with_problems",
     "Partitions that a link cannot copy at present, by problem.", show_problems},
    {"moldau_link_partitions_unknown",
     "Partitions of a link whose lag is unknown, because no leader has reported lately or the "
     "source has not answered yet.",
     show_sum<unknown_of>},
    {"moldau_link_groups_behind",
     "Groups whose offsets a link's last pass changed or could not copy.", show_groups_behind},
    {"moldau_link_groups_age_seconds",
     "The time since a link's last complete pass over the source's groups began, plus the age of "
     "the offsets that it holds back.",
     show_groups_age},
    {"moldau_link_errors",
     "Brokers that cannot use a link's credentials or source, plus 1 if its last pass over topics, "
     "groups and ACLs failed.",
     show_errors},
    {"moldau_link_topic_lag_records",
     "The lag of one mirror topic in records. Only the 1,000 worst topics of a link have series.",
     show_each<lag_records_of>},
    {"moldau_link_topic_lag_seconds", "The lag of one mirror topic in seconds.",
     show_each<lag_seconds_of>},
    {"moldau_link_topic_partitions_with_problems",
     "Partitions of one mirror topic that its link cannot copy at present.",
     show_each<problems_of>},
};

}  // namespace

void LinkGauge::collect(const proto::DescribeLinksReply& links, const Emit& emit) const {
  for (const GaugedLink& link : links.links()) {
    show(link, [&](Labels labels, double value) {
      labels.emplace(labels.begin(), "link", link.link().name());
      emit(std::move(labels), value);
    });
  }
}

std::span<const LinkGauge> link_gauges() { return kLinkGauges; }

}  // namespace controller::cluster
