#include "operator/plan/connectors/connector_plan.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/text.h"
#include "operator/plan/cluster/nodes.h"
#include "operator/plan/connectors/connector_removal.h"
#include "operator/plan/connectors/connector_report.h"
#include "operator/plan/connectors/connector_secrets.h"
#include "operator/plan/connectors/derived_config.h"

namespace kube {
namespace {

// The workers apply a change after they have answered its call, and report the old states until
// then. These times count from status.changeTime, which is rounded down to seconds.
constexpr base::WallMs kStatesSettleMs = 2'000;
constexpr base::WallMs kResendStateMs = 5'000;
constexpr base::WallMs kTasksSettleMs = 30'000;
// The kubelet may refresh a mount before it has seen the new Secret, so it is asked again.
constexpr base::WallMs kRefreshAgainMs = 5'000;
// A stack trace can have a value that no config names any more, so some keys outlast a failure.
constexpr std::size_t kKeysKeptForTraces = 16;
// A worker opens a Kafka client to list offsets, so that is done at fewer polls.
constexpr std::int64_t kPollsPerOffsetListing = 30;

class ConnectorPlan {
 public:
  ConnectorPlan(const ConnectorHave& have, base::WallMs now)
      : have_(have),
        now_(now),
        name_(connector_name(have.resource)),
        path_(connector_path(have.resource)),
        secrets_(have),
        redactor_(secrets_.values()),
        status_(object_at(have.resource, {"status"})) {}

  ConnectorStep make() {
    track_late_config(have_, now_, status_);
    std::optional<Readiness> readiness =
        is_ending(&have_.resource) ? remove_connector(have_, secrets_, status_, step_.plan)
                                   : reconcile();
    if (step_.question || !readiness) return std::move(step_);
    return {.plan = report_connector(have_,
                                     {.readiness = std::move(*readiness),
                                      .status = std::move(status_),
                                      .change = std::move(change_),
                                      .plan = std::move(step_.plan)},
                                     now_)};
  }

 private:
  // Returns null if the answer is not known yet. The first such question ends this step, and
  // whatever is decided after it is discarded.
  const HttpAnswer* ask(CallHttp call, std::optional<std::size_t> worker = std::nullopt) {
    const auto found = have_.answers.find(call.what);
    if (found != have_.answers.end()) return &found->second;
    if (!step_.question) step_ = {.question = std::move(call), .worker = worker};
    return nullptr;
  }

  const HttpAnswer* read(const std::string& what, const char* suffix) {
    return ask({.what = "read the connector's " + what, .method = "GET", .path = path_ + suffix});
  }

  // Only Connect's own 404 proves that something does not exist.
  static bool is_absent(const HttpAnswer& answer) {
    return answer.status == 404 && number_at(answer.body, {"error_code"}) == 404;
  }

  static Readiness unanswered(const std::string& what, const HttpAnswer& answer) {
    if (answer.status == 409)
      return Readiness::pending(reason::kRebalancing, "The workers are rebalancing.");
    return Readiness::pending(
        reason::kConnectUnreachable,
        "The operator could not " + what + ": " +
            (answer.error.empty() ? "the response is invalid" : answer.error));
  }

  bool is_within_ms_of_change(base::WallMs span) const {
    const auto changed = parse_timestamp(text_at(status_, {"changeTime"}));
    return changed && *changed <= now_ && now_ < *changed + span;
  }

  std::string connect_name() const { return home_of_connector(have_.resource).second; }

  void add(Action action) { step_.plan.actions.push_back(std::move(action)); }

  std::optional<Readiness> check_connect() const {
    if (have_.connect.is_null()) {
      Readiness out = cluster_not_found(have_.resource, "", "", now_);
      out.reason = reason::kConnectNotFound;
      out.message = "There is no Connect " + connect_name() + " in this namespace.";
      return out;
    }
    if (const Rival* rival = older_among(have_.rivals, have_.resource))
      return Readiness::failed(reason::kConflict,
                               "Connector " + rival->name +
                                   " is older and already manages the connector " + name_ + ".");
    return std::nullopt;
  }

  std::optional<Readiness> reconcile() {
    forget_states(status_);
    std::optional<Readiness> problem = check_connect();
    if (!have_.spec) {
      // The connector keeps its last valid config, so its states are still of interest.
      if (!problem && status_.contains("targetState")) observe();
      return Readiness::failed(reason::kInvalidSpec, shortened(describe(have_.spec.error()), 4000));
    }
    runs_request_ = track_request(have_, now_, status_);
    if (problem) return problem;
    if (has_finalizer(have_.resource, kConnectorFinalizer) != deletes_connector(have_.resource)) {
      add(with_finalizer(have_.resource, kConnectorFinalizer, deletes_connector(have_.resource)));
      if (have_.failures.empty()) return std::nullopt;
      return Readiness::pending(reason::kChanging, "The finalizer is being changed.");
    }
    if (auto obstacle = observe()) {
      // Workers that start later then find the values in their mounts at once.
      const auto secrets = secrets_.wanted(nullptr, now_);
      if (!secrets && secrets.error().degraded) return secrets.error();
      if (secrets && secrets->write) add(*secrets->write);
      return obstacle;
    }
    if (auto refusal = secrets_.revoked()) {
      take_back_values();
      return refusal;
    }
    // A config that cannot be applied does not keep a connector from being stopped.
    const bool halts = have_.spec->state != connector_state::kRunning;
    if (auto pending = exists_ && halts ? reconcile_state() : std::nullopt) return pending;
    problem = reconcile_config();
    if (change_) return problem;
    if (auto pending = halts || problem ? std::nullopt : reconcile_state()) return pending;
    Readiness out = problem ? std::move(*problem) : health();
    if (exists_ && runs_request_) change_ = request_change(have_, seen_, status_);
    if (exists_ && !change_) change_ = auto_restart(have_, seen_, now_, status_);
    if (exists_ && !change_) change_ = restart_unassigned(have_, seen_, now_);
    if (change_) return out;
    remove_unused_keys();
    if (exists_) list_offsets(out);
    return out;
  }

  // Returns why the plan cannot go on. The states come from the status topic, so a worker reports
  // them during a rebalance too.
  std::optional<Readiness> observe() {
    if (!has_ready_worker(have_))
      return Readiness::pending(reason::kConnectUnreachable,
                                "Connect " + connect_name() + " has no ready worker.");
    const HttpAnswer* states = read("status", "/status");
    if (states == nullptr) return Readiness();
    if (!is_absent(*states) && (states->status != 200 || !states->body.contains("connector")))
      return unanswered("read the connector's status", *states);
    const HttpAnswer* info = read("config", "");
    if (info == nullptr) return Readiness();
    exists_ = info->status == 200 && info->body.contains("config");
    if (!exists_ && !is_absent(*info) && info->status != 409)
      return unanswered("read the connector's config", *info);
    stored_ = object_at(info->body, {"config"});
    // Without the values, the workers' texts cannot be cleaned of them.
    const Json& spec = object_at(have_.resource, {"spec"});
    if (spec.contains("secretConfig") || refers_to_secrets(spec) || refers_to_secrets(stored_)) {
      if (!have_.mounted.refusal.empty()) return unreadable_mount(have_.mounted);
      if (have_.user.is_transient) return unreadable_mount(have_.user);
    }
    if (is_absent(*info)) return std::nullopt;
    seen_ = read_connector(states->body, info->body, redactor_);
    forget_departed_workers(have_, seen_);
    put_states(seen_, status_);
    if (exists_) return std::nullopt;
    Readiness health = judge_connector(seen_, have_.spec ? have_.spec->state : "");
    if (health.degraded || (health.ready && was_ready(have_.resource))) return health;
    return unanswered("", *info);
  }

  EmitEvent drift_event(const std::string& what) const {
    return {EmitEvent::Type::kWarning, "DriftCorrected", "Reconcile",
            "The connector was " + what + " outside the operator, which has undone that."};
  }

  // A worker does not tell the target state, and a failed connector does not show it.
  std::optional<Readiness> reconcile_state() {
    using namespace connector_state;
    const std::string& wanted = have_.spec->state;
    const std::string target = text_at(status_, {"targetState"});
    const std::string_view state = seen_.connector.state;
    const bool is_shown = state == kRunning || state == kPaused || state == kStopped;
    if (is_shown ? state == wanted && (target.empty() || target == wanted) : target == wanted) {
      status_["targetState"] = wanted;
      return std::nullopt;
    }
    const std::string verb = wanted == kRunning ? "resume" : wanted == kPaused ? "pause" : "stop";
    if (target != wanted || !is_within_ms_of_change(kResendStateMs)) {
      change_ = ConnectorChange{
          {.what = verb + " connector " + name_, .method = "PUT", .path = path_ + "/" + verb},
          {{"targetState", wanted}}};
      if (was_ready(have_.resource))
        change_->event =
            drift_event(state == kRunning ? "resumed" : base::to_lower(std::string(state)));
    }
    return Readiness::pending(reason::kChanging,
                              "The connector is not " + base::to_lower(wanted) + " yet.");
  }

  std::optional<Readiness> reconcile_config() {
    auto secrets = secrets_.wanted(stored_, now_);
    if (!secrets) return std::move(secrets.error());
    if (secrets->write) {
      add(std::move(*secrets->write));
      return Readiness::pending(reason::kWaitingForSecret,
                                "The values of spec.secretConfig are being copied.");
    }
    wanted_ = have_.spec->config;
    wanted_.update(Json(secrets->references));
    add_sink_group(have_, wanted_);
    // A connector that works without the registry's settings is not restarted for them.
    if (!exists_ || wanted_ != stored_ || failure_of(seen_))
      wanted_ = with_registry(have_, stored_, std::move(wanted_));
    if (exists_ && wanted_ == stored_) {
      status_["tasksMax"] = number_at(have_.resource, {"spec", "tasksMax"}, 1);
      return std::nullopt;
    }
    if (auto pending = deliver_secrets(secrets->version)) return pending;
    if (auto refusal = validate()) return refusal;
    change_ = ConnectorChange{{.what = "configure connector " + name_,
                               .method = "PUT",
                               .path = path_ + "/config",
                               .body = wanted_},
                              {{"autoRestart", nullptr}}};
    if (was_ready(have_.resource) &&
        (!exists_ || (secrets->version == 0 && converters_for_registry(*have_.spec).empty())))
      change_->event = drift_event(exists_ ? "reconfigured" : "deleted");
    if (exists_) return Readiness::pending(reason::kChanging, "The config is being changed.");
    change_->call = {.what = "create connector " + name_,
                     .method = "POST",
                     .path = "/connectors",
                     .body = {{"name", name_}, {"config", wanted_}}};
    // Workers before Kafka 3.7 refuse this field.
    if (have_.spec->state != connector_state::kRunning)
      change_->call.body["initial_state"] = base::to_upper(have_.spec->state);
    change_->record["targetState"] = have_.spec->state;
    return Readiness::pending(reason::kCreating, "The connector is being created.");
  }

  // A worker would use the text of a reference as the value if it lacked the key. A Pod that is not
  // ready cannot be asked, and has usually just mounted the Secret.
  std::optional<Readiness> deliver_secrets(std::int64_t version) {
    std::optional<Readiness> out;
    for (std::size_t index = 0; version > 0 && index < have_.workers.size(); ++index) {
      const ConnectorWorker& worker = have_.workers[index];
      std::string mark = text_at(have_.mounted.object, {"metadata", "resourceVersion"});
      if (worker.is_ready) {
        mark += "-" + std::to_string(now_ / kRefreshAgainMs);
        const HttpAnswer* answer = ask(version_question(worker.pod, false), index);
        if (answer != nullptr && answer->status != 0 && answer->status != 200)
          answer = ask(version_question(worker.pod, true), index);
        if (answer == nullptr) return Readiness();
        if (version_seen(*answer) >= version) continue;
        out = Readiness::pending(
            reason::kWaitingForSecret,
            "Pod " + worker.pod + " does not have the values of spec.secretConfig yet." +
                (answer->status == 0 ? " It does not answer: " + answer->error : ""));
      }
      if (worker.refresh_mark == mark) continue;
      add(AnnotatePod{{"v1", "Pod", home_of_connector(have_.resource).first, worker.pod},
                      {{kSecretsRefresh, mark}}});
    }
    return out;
  }

  std::optional<Readiness> validate() {
    const HttpAnswer* answer =
        ask({.what = "validate the config",
             .method = "PUT",
             .path = "/connector-plugins/" + path_segment(have_.spec->connector_class) +
                     "/config/validate",
             .body = wanted_});
    if (answer == nullptr) return Readiness();
    if (answer->error.contains("Failed to find any class that implements Connector"))
      return Readiness::failed(reason::kInvalidConfig,
                               "The workers do not have the class " + have_.spec->connector_class +
                                   ". Check its name, and the plugins of Connect " +
                                   connect_name() + ".");
    // An exception in the connector's own validation gets 500, and so does the worker's timeout.
    const bool is_refused = (answer->status == 400 || answer->status == 500) &&
                            !answer->error.starts_with("status 500: Request timed out");
    if (!is_refused && (answer->status != 200 || !answer->body.contains("error_count")))
      return unanswered("validate the config", *answer);
    const std::string errors =
        is_refused ? answer->error : validation_errors(answer->body, redactor_);
    if (errors.empty()) return std::nullopt;
    return Readiness::failed(reason::kInvalidConfig, "The workers reject the config: " + errors);
  }

  Readiness health() const {
    Readiness out = judge_connector(seen_, have_.spec->state);
    if ((out.ready || out.degraded) && is_within_ms_of_change(kStatesSettleMs))
      return Readiness::pending(reason::kChanging, "The workers are applying a change.");
    if (out.ready && have_.spec->state == connector_state::kRunning && seen_.tasks.empty() &&
        is_within_ms_of_change(kTasksSettleMs))
      return Readiness::pending(reason::kStarting, "The connector has not created tasks yet.");
    return out;
  }

  // The connector goes before its keys, because its tasks hold the values and its stack traces may
  // show them. Its offsets remain.
  void take_back_values() {
    if (exists_)
      change_ = {{.what = "delete connector " + name_, .method = "DELETE", .path = path_}};
    else if (auto write = secrets_.without(secrets_.unused(nullptr)))
      add(std::move(*write));
  }

  // The tasks keep their old configs until the connector has run with the new one.
  void remove_unused_keys() {
    if (wanted_.is_null()) return;
    Json in_use = Json::array({wanted_, stored_});
    const std::size_t kept =
        failure_of(seen_) || is_within_ms_of_change(kTasksSettleMs) ? kKeysKeptForTraces : 0;
    if (secrets_.unused(in_use).size() <= kept) return;
    if (exists_) {
      const HttpAnswer* tasks = read("task configs", "/tasks");
      if (tasks == nullptr || tasks->status != 200 || !tasks->body.is_array()) return;
      in_use.push_back(tasks->body);
    }
    std::vector<std::string> keys = secrets_.unused(in_use);
    keys.resize(keys.size() - std::min(keys.size(), kept));
    if (auto write = secrets_.without(keys)) add(std::move(*write));
  }

  // The interval doubles after a change, so that the first and the last commits appear soon.
  void list_offsets(const Readiness& readiness) {
    const bool is_requested =
        runs_request_ && have_.spec->request->action == ConnectorAction::kListOffsets;
    const base::WallMs poll = connector_poll_interval(have_).count();
    const base::WallMs listed = parse_timestamp(text_at(status_, {"offsetsTime"})).value_or(0);
    const base::WallMs changed = parse_timestamp(text_at(status_, {"changeTime"})).value_or(0);
    const bool is_due =
        now_ >= listed + std::clamp(listed - changed, poll, poll * kPollsPerOffsetListing);
    // A listing can wait for an open transaction, which must not delay the news of a new state.
    const bool is_reported =
        have_.spec->state != connector_state::kRunning ||
        text_at(condition_of(have_.resource, condition::kReady), {"reason"}) == readiness.reason;
    if (!is_requested && !(is_due && is_reported && (readiness.ready || readiness.degraded)))
      return;
    const HttpAnswer* answer = read("offsets", "/offsets");
    if (answer == nullptr) return;
    put_offsets(*answer, redactor_, now_, status_);
    if (is_requested) finish_listing(status_);
  }

  const ConnectorHave& have_;
  const base::WallMs now_;
  const std::string name_;
  const std::string path_;
  const ConnectorSecrets secrets_;
  const Redactor redactor_;
  Json status_;
  bool runs_request_ = false;
  bool exists_ = false;
  ConnectorSeen seen_;
  Json stored_;  // This is the config that the workers have.
  Json wanted_;  // This config is null until all its values are in the mounted Secret.
  std::optional<ConnectorChange> change_;
  ConnectorStep step_;
};

}  // namespace

ConnectorStep plan_connector(const ConnectorHave& have, base::WallMs now) {
  return ConnectorPlan(have, now).make();
}

}  // namespace kube
