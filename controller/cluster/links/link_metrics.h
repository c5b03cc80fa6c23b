// Derives the active controller's gauges for cluster links from their description. It is pure.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "proto/link.pb.h"

namespace controller::cluster {

struct LinkGauge {
  using Labels = std::vector<std::pair<std::string, std::string>>;
  using Emit = std::function<void(Labels, double)>;

  const char* name;
  const char* help;
  // Emits the series of one link, without the label `link`.
  void (*show)(const proto::DescribeLinksReply::Link& link, const Emit& emit);

  void collect(const proto::DescribeLinksReply& links, const Emit& emit) const;
};

std::span<const LinkGauge> link_gauges();

}  // namespace controller::cluster
