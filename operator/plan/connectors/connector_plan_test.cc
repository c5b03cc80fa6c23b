// These tests run a Connector's plans against workers in memory.
#include "operator/plan/connectors/test_connector_world.h"

namespace kube {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class ConnectorPlans : public testing::Test, protected ConnectorWorld {
 protected:
  void delete_resource() { have.resource["metadata"]["deletionTimestamp"] = timestamp(now); }
};

// Goal: a connector is created once, and is then left alone except for rare listings of offsets.
TEST_F(ConnectorPlans, CreateTheConnectorAndRest) {
  run(1'500);
  EXPECT_EQ(reason(), "Changing");
  run(600'000);
  EXPECT_EQ(message(), "The connector is running with 2 tasks.");
  EXPECT_TRUE(is_within(Json::parse(R"({"state": "Running", "type": "source", "tasksMax": 2,
      "tasksRunning": "2/2", "taskCounts": {"running": 2, "failed": 0}})"),
                        status()));
  const std::size_t before = actions;
  run(600'000);
  EXPECT_EQ(actions - before, 2U);
  EXPECT_THAT(workers.changes, ElementsAre("POST shop"));
}

// Goal: every change behind the operator's back is undone at the next poll, with an Event.
TEST_F(ConnectorPlans, CorrectDrift) {
  run();
  const Json config = connector().config;
  connector().config["extra"] = "1";
  run(15'000);
  connector().target = "PAUSED";
  run(15'000);
  workers.connectors.clear();
  run(15'000);
  EXPECT_THAT(workers.changes, ElementsAre("POST shop", "PUT config", "PUT resume", "POST shop"));
  EXPECT_EQ(connector().config, config);
  for (const std::string what : {"reconfigured", "paused", "deleted"})
    EXPECT_THAT(published, HasSubstr("DriftCorrected: The connector was " + what));
}

// Goal: a connector that is to be stopped never runs, and every change of state is one call.
TEST_F(ConnectorPlans, FollowTheState) {
  for (const std::string state : {"Stopped", "Running", "Paused", "Stopped", "Paused", "Running"}) {
    edit(R"({"state": ")" + state + "\"}");
    run();
    EXPECT_EQ(reason(), "Ready") << message();
    EXPECT_EQ(status()["state"], state);
  }
  EXPECT_THAT(workers.changes, ElementsAre("POST shop", "PUT resume", "PUT pause", "PUT stop",
                                           "PUT pause", "PUT resume"));
  EXPECT_THAT(published, Not(HasSubstr("Drift")));
}

// Goal: a rejected config is explained and not sent, and the old connector can still be stopped.
TEST_F(ConnectorPlans, ReportAnInvalidConfig) {
  edit(R"({"class": "Missing"})");
  run();
  EXPECT_EQ(reason(), "InvalidConfig");
  EXPECT_THAT(message(), HasSubstr("do not have the class Missing"));
  edit(R"({"class": "Source"})");
  run();
  set_secret("hunter2", "port");
  edit(R"({"state": "Stopped"})");
  run();
  EXPECT_EQ(message(),
            "The workers reject the config: port: Invalid value [redacted] for configuration port");
  EXPECT_THAT(workers.changes, ElementsAre("POST shop", "PUT stop"));
  edit(R"({"config": {"name": "x"}})");
  run();
  EXPECT_EQ(reason(), "InvalidSpec");
  EXPECT_EQ(status()["state"], "Stopped");
}

// Goal: a rebalance postpones a change, and does not make a running connector unready.
TEST_F(ConnectorPlans, WaitForARebalance) {
  run();
  workers.is_rebalancing = true;
  run(30'000);
  EXPECT_EQ(reason(), "Ready");
  edit(R"({"tasksMax": 3})");
  run();
  EXPECT_EQ(reason(), "Rebalancing");
  EXPECT_EQ(reason("Degraded"), "AsWanted");
  workers.is_rebalancing = false;
  run();
  EXPECT_EQ(status()["tasksRunning"], "3/3");
}

// Goal: neither a validation that times out nor the loss of the leader is blamed on the Connector.
TEST_F(ConnectorPlans, WaitForASlowValidationAndForALeader) {
  workers.validation_times_out = workers.is_leader_gone = true;
  run();
  EXPECT_EQ(reason(), "ConnectUnreachable");
  EXPECT_THAT(message(), HasSubstr("could not validate the config: status 500: Request timed out"));
  workers.validation_times_out = false;
  run(10'000);
  EXPECT_EQ(reason(), "Rebalancing");
  EXPECT_EQ(reason("Degraded"), "AsWanted");
  workers.is_leader_gone = false;
  run();
  EXPECT_EQ(reason(), "Ready");
}

// Goal: without workers, the status does not claim that tasks run.
TEST_F(ConnectorPlans, ForgetStatesWithoutWorkers) {
  run();
  have.workers.clear();
  run();
  EXPECT_EQ(reason(), "ConnectUnreachable");
  EXPECT_EQ(status()["state"], "Unknown");
  EXPECT_FALSE(status().contains("taskCounts"));
  have.connect = nullptr;
  run();
  EXPECT_EQ(reason(), "ConnectNotFound");
}

// Goal: the younger of two resources neither changes nor deletes the connector.
TEST_F(ConnectorPlans, YieldToAnOlderResource) {
  have.rivals = {{"first", "u0", "2025-01-01T00:00:00Z"}};
  run();
  EXPECT_EQ(reason(), "Conflict");
  delete_resource();
  EXPECT_TRUE(is_gone());
  EXPECT_THAT(workers.changes, IsEmpty());
}

// Goal: a config is sent only when every worker has the value, which is in no call and no status.
TEST_F(ConnectorPlans, WaitUntilEveryWorkerHasASecret) {
  set_secret("hunter2");
  is_second_kubelet_stuck = true;
  run(20'000);
  EXPECT_EQ(reason(), "WaitingForSecret");
  EXPECT_THAT(message(), HasSubstr("Pod w1"));
  EXPECT_THAT(workers.changes, IsEmpty());
  is_second_kubelet_stuck = false;
  workers.tasks_fail = true;
  run(9'000);
  EXPECT_EQ(message(),
            "Task 0 has failed: ConnectException: no login Caused by: SQLException: wrong password "
            "[redacted]");
  EXPECT_THAT(published + workers.bodies, Not(HasSubstr("hunter2")));
  EXPECT_EQ(workers.unresolved, 0U);
}

// Goal: an old value stays mounted while the configs of paused tasks still name it. These workers
// tell their version of the Secret only in an error.
TEST_F(ConnectorPlans, KeepAnOldSecretWhileTasksNameIt) {
  workers.has_mirror_maker = false;
  set_secret("old");
  run();
  edit(R"({"state": "Paused"})");
  set_secret("new");
  run(120'000);
  EXPECT_THAT(mounted_values(), ElementsAre("old", "new"));
  edit(R"({"state": "Running"})");
  run(60'000);
  EXPECT_THAT(mounted_values(), ElementsAre("new"));
}

// Goal: values that are never used do not fill the Secret, and other connectors' keys stay.
TEST_F(ConnectorPlans, RemoveValuesThatWereRejected) {
  set_secret("0", "port");
  run(60'000);
  have.mounted.object["data"]["other.key.1"] = base::to_base64("theirs");
  for (int round = 0; round < 5; ++round) {
    set_secret("wrong" + std::to_string(round), "port");
    run();
  }
  EXPECT_THAT(mounted_values(), ElementsAre("0", "wrong4", "theirs"));
}

// Goal: a Secret that cannot be used is named, and the running connector is left alone.
TEST_F(ConnectorPlans, RefuseUnusableSecrets) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"metadata": null})", "must have the label"},
      {R"({"data": {"k": null}})", "has no key k"},
      {R"({"data": {"k": "/w=="}})", "is not UTF-8"},
      {"null", "There is no Secret db"}};
  for (const auto& [patch, expected] : cases) {
    set_secret("hunter2");
    run();
    have.secrets["db"].object.merge_patch(Json::parse(patch));
    run();
    EXPECT_EQ(reason(), "SecretRefused");
    EXPECT_THAT(message(), HasSubstr(expected));
  }
  EXPECT_THAT(workers.changes, ElementsAre("POST shop"));
}

// Goal: a policy takes a value back without showing it, and the connector returns with the Secret.
TEST_F(ConnectorPlans, LoseTheValuesThatAPolicyForbids) {
  workers.tasks_fail = true;
  set_secret("hunter2");
  have.withheld_secrets = {{"ca", "It is not listed."}};
  run();
  edit(R"({"secretConfig": {"new": {"name": "ca", "key": "k"}}})");
  run(60'000);
  EXPECT_TRUE(workers.connectors.contains("shop"));
  workers.changes.clear();
  have.withheld_secrets["db"] = "It is not listed.";
  run(60'000);
  EXPECT_EQ(reason(), "SecretRefused");
  EXPECT_THAT(mounted_values(), IsEmpty());
  have.withheld_secrets.clear();
  edit(R"({"secretConfig": {"new": null}})");
  run();
  EXPECT_THAT(workers.changes, ElementsAre("DELETE shop", "POST shop"));
  EXPECT_THAT(published, Not(HasSubstr("hunter2")));
}

// Goal: no trace is shown while the values that it must be cleaned of cannot be read.
TEST_F(ConnectorPlans, ShowNoTraceWithoutTheMountedSecret) {
  workers.tasks_fail = true;
  set_secret("hunter2");
  run();
  set_secret("another");
  have.mounted = {.refusal = "timeout", .is_transient = true};
  run();
  EXPECT_EQ(reason(), "SecretRefused");
  EXPECT_THAT(published, Not(HasSubstr("hunter2")));
}

// Goal: the password of the workers' own User is removed too.
TEST_F(ConnectorPlans, HideThePasswordOfTheWorkers) {
  have.user.object["data"]["password"] = base::to_base64("hunter2");
  workers.tasks_fail = true;
  edit(R"({"config": {"password": "hunter2"}})");
  run();
  EXPECT_THAT(message(), HasSubstr("wrong password [redacted]"));
}

// Goal: restarts back off, stop at the limit, and are forgotten after a healthy time.
TEST_F(ConnectorPlans, RestartFailedTasksWithBackoff) {
  workers.tasks_fail = true;
  edit(R"({"autoRestart": {"maxRestarts": 4}})");
  const std::pair<base::WallMs, int> steps[] = {{4'000, 0},  {4'000, 1}, {10'000, 2},
                                                {15'000, 2}, {5'000, 3}, {300'000, 4}};
  for (const auto& [span, count] : steps) {
    run(span);
    EXPECT_EQ(number_at(status(), {"autoRestart", "count"}), count) << span;
  }
  EXPECT_EQ(reason(), "TasksFailed");
  EXPECT_EQ(workers.changes.size(), 5U);
  workers.tasks_fail = false;
  edit(R"({"autoRestart": null})");
  run(90'000);
  EXPECT_EQ(reason(), "Ready");
  EXPECT_THAT(text_at(status(), {"autoRestart", "lastCause"}), HasSubstr("no login"));
  run(600'000);
  EXPECT_FALSE(status().contains("autoRestart"));
}

// Goal: a request runs once and only with the current token.
TEST_F(ConnectorPlans, RunARequestOnce) {
  workers.tasks_fail = true;
  edit(R"({"autoRestart": {"enabled": false}, "request": {"action": "Restart", "token": "old"}})");
  run(60'000);
  EXPECT_EQ(request_state(), "Ignored");
  workers.tasks_fail = false;
  request(R"({"request": {"action": "RestartFailed"}})");
  run();
  edit(R"({"deletionPolicy": "Retain"})");
  run(60'000);
  EXPECT_EQ(request_state(), "Done");
  EXPECT_EQ(reason(), "Ready");
  EXPECT_THAT(workers.changes,
              ElementsAre("POST shop", "POST restart?includeTasks=true&onlyFailed=true"));
}

// Goal: offsets are listed on request, and can be changed in the edit that stops the connector.
TEST_F(ConnectorPlans, ListAlterAndResetOffsets) {
  run(600'000);
  workers.offsets["shop"] = Json::parse(R"([{"partition": {"p": 1}, "offset": {"o": 7}}])");
  request(R"({"request": {"action": "ListOffsets"}})");
  run(100);
  EXPECT_EQ(request_state(), "Done");
  EXPECT_EQ(status()["offsets"], workers.offsets["shop"]);
  request(R"({"request": {"action": "ResetOffsets"}})");
  run();
  EXPECT_EQ(reason("RequestDone"), "RequestFailed");
  request(R"({"state": "Stopped", "request": {"action": "AlterOffsets",
      "offsets": [{"partition": {"p": 1}, "offset": {"o": 3}}]}})");
  run();
  EXPECT_EQ(status()["offsets"][0]["offset"]["o"], 3);
  request(R"({"request": {"action": "ResetOffsets", "offsets": null}})");
  run();
  EXPECT_EQ(status()["offsetCount"], 0);
  EXPECT_THAT(workers.changes,
              ElementsAre("POST shop", "PUT stop", "PATCH offsets", "DELETE offsets"));
}

// Goal: a failed call is never reported as done. A refusal is final, and other errors are retried.
TEST_F(ConnectorPlans, ReportAFailedRequest) {
  edit(R"({"state": "Stopped"})");
  run();
  workers.offsets_error = 400;
  request(R"({"request": {"action": "ResetOffsets", "timeout": "30s"}})");
  run();
  EXPECT_EQ(request_state(), "Failed");
  workers.offsets_error = 500;
  request("{}");
  run(20'000);
  EXPECT_EQ(request_state(), "Running");
  EXPECT_EQ(reason(), "Ready");
  run(20'000);
  EXPECT_THAT(message(), testing::AllOf(HasSubstr("timed out"), HasSubstr("offsets are refused")));
  request("{}");
  run();
  edit(R"({"request": null})");
  run();
  EXPECT_EQ(request_state(), "Cancelled");
  EXPECT_THAT(published, Not(HasSubstr("were reset")));
}

// Goal: a bad offset that keeps the connector from starting can be reset.
TEST_F(ConnectorPlans, ResetTheOffsetsOfAFailedConnector) {
  workers.connectors_fail = true;
  run();
  EXPECT_EQ(reason(), "ConnectorFailed");
  request(R"({"state": "Stopped", "request": {"action": "ResetOffsets"}})");
  run(20'000);
  EXPECT_EQ(request_state(), "Done");
  EXPECT_EQ(message(), "The connector is stopped.");
}

// Goal: a deletion waits for the workers and says so, but not for a Connect that is gone.
TEST_F(ConnectorPlans, DeletionWaitsOnlyForAConnectThatExists) {
  run();
  delete_resource();
  workers.is_rebalancing = true;
  run();
  EXPECT_EQ(reason(), "Rebalancing");
  have.workers.clear();
  run();
  EXPECT_EQ(reason(), "Deleting");
  EXPECT_FALSE(is_gone());
  have.connect = nullptr;
  run();
  EXPECT_TRUE(is_gone());
  EXPECT_THAT(published, HasSubstr("ConnectorRetained"));
}

// Goal: Retain leaves the connector and its values, even if it is set after the deletion.
TEST_F(ConnectorPlans, RetainTheConnector) {
  set_secret("hunter2");
  run();
  delete_resource();
  edit(R"({"deletionPolicy": "Retain"})");
  run();
  EXPECT_TRUE(is_gone());
  EXPECT_EQ(workers.connectors.size(), 1U);
  EXPECT_THAT(mounted_values(), ElementsAre("hunter2"));
}

// Goal: a connector's whole life ends the same wherever the operator is killed.
TEST(ConnectorPlansKilled, AfterEveryNumberOfActions) {
  for (std::size_t count = 0, total = 1; count < total; ++count) {
    SCOPED_TRACE(count);
    ConnectorWorld world;
    world.actions_until_kill = count;
    world.set_secret("first-password");
    world.run();
    world.set_secret("second-password");
    world.workers.offsets["shop"] = Json::parse(R"([{"partition": {}, "offset": {"o": 7}}])");
    world.request(R"({"state": "Stopped", "request": {"action": "ResetOffsets"}})");
    world.run(45'000);
    ASSERT_EQ(world.request_state(), "Done");
    ASSERT_EQ(world.workers.offsets["shop"], Json::array());
    ASSERT_THAT(world.mounted_values(), ElementsAre("second-password"));
    world.edit(R"({"state": "Running"})");
    world.run();
    ASSERT_EQ(world.message(), "The connector is running with 2 tasks.");
    ASSERT_EQ(world.workers.changes.back(), "PUT resume");
    world.have.resource["metadata"]["deletionTimestamp"] = timestamp(world.now);
    world.run();
    ASSERT_TRUE(world.is_gone() && world.workers.connectors.empty());
    ASSERT_THAT(world.mounted_values(), IsEmpty());
    ASSERT_EQ(world.workers.unresolved, 0U);
    ASSERT_THAT(world.published + world.workers.bodies, Not(HasSubstr("-password")));
    total = world.actions;
  }
}

}  // namespace
}  // namespace kube
