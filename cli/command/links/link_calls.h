// Calls the cluster's methods for links. The calls block, and throw Failure with a hint.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cli/command/context.h"
#include "common/admin/links.h"
#include "proto/link_check.pb.h"

namespace cli {

class LinkCalls {
 public:
  // Fails if the brokers are not Moldau's, or are too old for links.
  LinkCalls(Context& context, std::string name);

  // Describes all links.
  proto::DescribeLinksReply list();
  // Without `all_partitions`, a topic lists only its partitions that have a problem.
  admin::LinkDescription describe(bool all_partitions = false);

  void alter(proto::AlterLinkRequest::Action action, const proto::LinkRecord& link,
             bool validate_only = false);
  proto::AlterMirrorsReply alter_mirrors(proto::AlterMirrorsRequest request);

  // Asks only once, so that a wrong address or password is reported at once.
  proto::PreviewLinkReply preview(const proto::LinkRecord& link);
  proto::VerifyLinkReply verify(proto::VerifyLinkRequest request);

  // Waits until every broker knows these leader epochs of topics, because producers do not retry a
  // write that a mirror refuses. A broker that hangs delays it for at most a few seconds.
  void await_epochs(const std::map<std::string, std::int32_t>& epochs);

  // Warns once if a topic of the link has an `unverified` loss.
  void warn_of_unverified(const admin::LinkDescription& link);

  // Returns a command for a hint, such as "`moldau link status old -b HOST`".
  std::string command(const std::string& verb, const std::string& options = "") const;

 private:
  template <class Reply, class Request>
  Reply call(const char* method, const Request& request, const char* operation);

  Context& context_;
  std::string name_;
  bool has_warned_of_unverified_ = false;
};

struct MirrorFacts {
  std::string link;
  meta::MirrorState state = meta::MirrorState::kMirroring;
};
// Returns the mirrors of all links by topic name, for a description that is useful without them.
// The result is empty if the cluster has no links, refuses the user or has no active controller.
std::map<std::string, MirrorFacts> find_mirrors(Context& context);

}  // namespace cli
