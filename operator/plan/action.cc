#include "operator/plan/action.h"

#include "common/base/encoding/percent.h"

namespace kube {
namespace {

std::string called(const ObjectName& object) { return object.kind + " " + object.name; }

struct Words {
  std::string operator()(const ApplyObject& it) const {
    return "apply " + text_at(it.object, {"kind"}) + " " + text_at(it.object, {"metadata", "name"});
  }
  std::string operator()(const DeleteObject& it) const { return "delete " + called(it.object); }
  std::string operator()(const WriteSecret& it) const {
    return "write Secret " + text_at(it.object, {"metadata", "name"});
  }
  std::string operator()(const AnnotatePod& it) const { return "annotate " + called(it.pod); }
  std::string operator()(const AnnotateVolume& it) const { return "annotate " + called(it.volume); }
  std::string operator()(const AlterUser& it) const { return "alter user " + it.user; }
  std::string operator()(const AlterLink& it) const {
    if (it.kind == AlterLink::Kind::kCreate) return "create link " + it.link;
    return (it.kind == AlterLink::Kind::kUpdate ? "update link " : "delete link ") + it.link;
  }
  std::string operator()(const AlterMirrors& it) const {
    if (it.action == LinkAction::kPromote) return "promote topics of link " + it.link;
    const char* verb = it.action == LinkAction::kFailover ? "fail over" : "resync";
    return verb + (" topics of link " + it.link);
  }
  std::string operator()(const CallHttp& it) const { return it.what; }
  std::string operator()(const PatchStatus&) const { return "write the status"; }
  std::string operator()(const PatchFinalizers&) const { return "write the finalizers"; }
  std::string operator()(const EmitEvent& it) const { return "record event " + it.reason; }
  std::string operator()(const DrainBroker& it) const { return broker("drain", it.broker); }
  std::string operator()(const ResumeBroker& it) const { return broker("resume", it.broker); }
  std::string operator()(const UnregisterBroker& it) const {
    return broker("unregister", it.broker);
  }
  std::string operator()(const AddVoter& it) const { return "add voter " + number(it.controller); }
  std::string operator()(const RemoveVoter& it) const {
    return "remove voter " + number(it.controller);
  }
  std::string operator()(const EvenOut&) const { return "rebalance replicas"; }
  std::string operator()(const FinalizeFeatureVersion& it) const {
    return "finalize feature version " + number(it.feature_version);
  }
  std::string operator()(const AlterClusterConfigs&) const {
    return "alter configs of all brokers";
  }
  std::string operator()(const AlterTopicConfigs& it) const {
    return "alter configs of topic " + it.topic;
  }
  std::string operator()(const CreateTopic& it) const { return "create topic " + it.topic; }
  std::string operator()(const CreatePartitions& it) const {
    return "create partitions of topic " + it.topic;
  }
  std::string operator()(const Reassign& it) const { return "reassign topic " + it.topic; }
  std::string operator()(const DeleteTopic& it) const { return "delete topic " + it.topic; }

  static std::string number(std::int32_t id) { return std::to_string(id); }
  static std::string broker(const char* verb, std::int32_t id) {
    return std::string(verb) + " broker " + number(id);
  }
};

}  // namespace

// Java escapes a tilde, and the redactor has to find secrets in that form.
std::string path_segment(std::string_view text) { return base::percent_encode(text, "-._"); }

std::string describe(const Action& action) { return std::visit(Words(), action); }

}  // namespace kube
