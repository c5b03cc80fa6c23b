// The guards and the APIs for ACLs, users and quotas (broker/api/security), in a whole simulated
// node. tests/security compares them with Kafka.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/test_node.h"
#include "common/auth/acl.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/alter_client_quotas_request.h"
#include "common/wire/msg/alter_client_quotas_response.h"
#include "common/wire/msg/alter_user_scram_credentials_request.h"
#include "common/wire/msg/alter_user_scram_credentials_response.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/delete_acls_request.h"
#include "common/wire/msg/delete_acls_response.h"
#include "common/wire/msg/delete_topics_request.h"
#include "common/wire/msg/delete_topics_response.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"
#include "common/wire/msg/describe_client_quotas_request.h"
#include "common/wire/msg/describe_client_quotas_response.h"
#include "common/wire/msg/describe_user_scram_credentials_request.h"
#include "common/wire/msg/describe_user_scram_credentials_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "common/wire/msg/moldau_describe_tiers_request.h"
#include "common/wire/msg/moldau_describe_tiers_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"
#include "proto/link_methods.h"

namespace broker::test {
namespace {

using auth::Operation;
using auth::Resource;
using wire::ErrorCode;
using ErrorsByName = std::map<std::string, ErrorCode>;

constexpr std::int8_t kAnyInFilter = 1;

class Acls : public NodeTest {
 protected:
  Acls() { start({{"authorizer.class.name", {"moldau"}}, {"super.users", {"User:ANONYMOUS"}}}); }

  ErrorCode allow(Operation operation, Resource resource, const std::string& name,
                  const std::string& principal = "User:ANONYMOUS") {
    wire::CreateAclsRequest request;
    request.creations.push_back({.resource_type = std::to_underlying(resource),
                                 .resource_name = name,
                                 .principal = principal,
                                 .host = "*",
                                 .operation = std::to_underlying(operation),
                                 .permission_type = std::to_underlying(auth::Permission::kAllow)});
    return call<wire::CreateAclsResponse>(request, 3).results.at(0).error_code;
  }
  wire::DescribeAclsResponse describe(std::int8_t operation = kAnyInFilter) {
    return call<wire::DescribeAclsResponse>(
        wire::DescribeAclsRequest{.resource_type_filter = kAnyInFilter,
                                  .operation = operation,
                                  .permission_type = kAnyInFilter},
        3);
  }
  // After this, the client has only the permissions that it was given.
  void enforce() { start({{"authorizer.class.name", {"moldau"}}}); }

  ErrorsByName commit(const std::string& group, const std::vector<std::string>& topics) {
    wire::OffsetCommitRequest request{.group_id = group};
    for (const auto& name : topics)
      request.topics.push_back({.name = name, .partitions = {{.partition_index = 0}}});
    ErrorsByName errors;
    for (const auto& topic : call<wire::OffsetCommitResponse>(request, 8).topics)
      errors[topic.name] = topic.partitions.at(0).error_code;
    return errors;
  }
};

// Goal: a change is visible to the next request, and ACLs are grouped by resource. Method: create
// three, then delete those of one operation.
TEST_F(Acls, AreCreatedDescribedAndDeleted) {
  EXPECT_EQ(allow(Operation::kRead, Resource::kTopic, "a"), ErrorCode::kNone);
  allow(Operation::kWrite, Resource::kTopic, "a", "User:bob");
  allow(Operation::kRead, Resource::kTopic, "b");
  const auto resources = describe().resources;
  ASSERT_EQ(resources.size(), 2U);
  EXPECT_EQ(resources[0].acls.size(), 2U);
  wire::DeleteAclsRequest request;
  request.filters.push_back({.resource_type_filter = kAnyInFilter,
                             .operation = std::to_underlying(Operation::kRead),
                             .permission_type = kAnyInFilter});
  EXPECT_EQ(call<wire::DeleteAclsResponse>(request, 3).filter_results.at(0).matching_acls.size(),
            2U);
  ASSERT_EQ(describe().resources.size(), 1U);
  EXPECT_EQ(describe().resources[0].acls.at(0).principal, "User:bob");
}

// Goal: each reason to reject an ACL request has its own error. Method: provoke each.
TEST_F(Acls, RejectBadRequests) {
  EXPECT_EQ(allow(Operation::kAny, Resource::kTopic, "a"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(describe(/*operation=*/0).error_code, ErrorCode::kInvalidRequest);
  enforce();
  EXPECT_EQ(allow(Operation::kAll, Resource::kTopic, "a"), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(describe().error_code, ErrorCode::kClusterAuthorizationFailed);
  start({});
  EXPECT_EQ(allow(Operation::kAll, Resource::kTopic, "a"), ErrorCode::kSecurityDisabled);
  EXPECT_EQ(describe().error_code, ErrorCode::kSecurityDisabled);
}

using Guards = Acls;

// Goal: a client learns whether a topic exists only if it may describe it. Method: delete existing
// and missing topics with each level of permission.
TEST_F(Guards, DoNotRevealWhetherATopicExists) {
  for (const char* name : {"hidden", "visible", "own"}) create_topic(name, 1);
  allow(Operation::kDescribe, Resource::kTopic, "visible");
  allow(Operation::kDescribe, Resource::kTopic, "visible-missing");
  allow(Operation::kDelete, Resource::kTopic, "own");
  enforce();
  const wire::DeleteTopicsRequest request{
      .topic_names = {"hidden", "hidden-missing", "visible", "visible-missing", "own"}};
  ErrorsByName errors;
  for (const auto& each : call<wire::DeleteTopicsResponse>(request, 5).responses)
    errors[each.name.value()] = each.error_code;
  EXPECT_EQ(errors, (ErrorsByName{{"hidden", ErrorCode::kTopicAuthorizationFailed},
                                  {"hidden-missing", ErrorCode::kTopicAuthorizationFailed},
                                  {"visible", ErrorCode::kTopicAuthorizationFailed},
                                  {"visible-missing", ErrorCode::kUnknownTopicOrPartition},
                                  {"own", ErrorCode::kNone}}));
  EXPECT_NE(node.broker()->node().image()->topic("visible"), nullptr);
  EXPECT_EQ(node.broker()->node().image()->topic("own"), nullptr);
}

// Goal: the group APIs check groups and topics, and listings leave out what is hidden. Method: two
// groups have offsets of two topics, and the client may read one of each.
TEST_F(Guards, FilterGroupsAndTheirOffsets) {
  for (const char* name : {"a", "b"}) create_topic(name, 1);
  create_topic("__consumer_offsets", 1);
  world.run_for(std::chrono::seconds(1));
  for (const char* group : {"mine", "other"})
    ASSERT_EQ(commit(group, {"a", "b"})["b"], ErrorCode::kNone);
  allow(Operation::kRead, Resource::kGroup, "mine");
  allow(Operation::kRead, Resource::kTopic, "a");
  enforce();
  world.run_for(std::chrono::seconds(1));
  EXPECT_EQ(commit("mine", {"a", "b"}),
            (ErrorsByName{{"a", ErrorCode::kNone}, {"b", ErrorCode::kTopicAuthorizationFailed}}));
  EXPECT_EQ(commit("other", {"a"})["a"], ErrorCode::kGroupAuthorizationFailed);
  const auto listed = call<wire::ListGroupsResponse>(wire::ListGroupsRequest(), 4).groups;
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].group_id, "mine");

  wire::OffsetFetchRequest request;
  for (const char* group : {"other", "mine"})
    request.groups.push_back({.group_id = group, .topics = std::nullopt});
  const auto groups = call<wire::OffsetFetchResponse>(request, 8).groups;
  ASSERT_EQ(groups.size(), 2U);
  ASSERT_EQ(groups[0].topics.size(), 1U);
  EXPECT_EQ(groups[0].group_id + " " + groups[0].topics[0].name, "mine a");
  EXPECT_EQ(groups[1].error_code, ErrorCode::kGroupAuthorizationFailed);
  EXPECT_TRUE(groups[1].topics.empty());
}

// Goal: a transaction gets all of its partitions or none, and the form of the request that skips
// these checks is for brokers only. Method: add a permitted and a denied topic.
TEST_F(Guards, ProtectTransactions) {
  for (const char* name : {"a", "b"}) create_topic(name, 1);
  allow(Operation::kWrite, Resource::kTransactionalId, "mine");
  allow(Operation::kWrite, Resource::kTopic, "a");
  enforce();
  const auto add = [&](const std::string& id) {
    wire::AddPartitionsToTxnRequest request{.v3_and_below_transactional_id = id};
    for (const char* name : {"a", "b"})
      request.v3_and_below_topics.push_back({.name = name, .partitions = {0}});
    std::vector<ErrorCode> errors;
    const auto response = call<wire::AddPartitionsToTxnResponse>(request, 3);
    errors.reserve(response.results_by_topic_v3_and_below.size());
    for (const auto& topic : response.results_by_topic_v3_and_below)
      errors.push_back(topic.results_by_partition.at(0).partition_error_code);
    return errors;
  };
  EXPECT_EQ(add("mine"),
            (std::vector{ErrorCode::kOperationNotAttempted, ErrorCode::kTopicAuthorizationFailed}));
  EXPECT_EQ(add("other"), std::vector(2, ErrorCode::kTransactionalIdAuthorizationFailed));
  EXPECT_EQ(call<wire::AddPartitionsToTxnResponse>(wire::AddPartitionsToTxnRequest(), 4).error_code,
            ErrorCode::kClusterAuthorizationFailed);
  const auto init = [&](const std::optional<std::string>& id) {
    const wire::InitProducerIdRequest request{.transactional_id = id};
    return call<wire::InitProducerIdResponse>(request, 4).error_code;
  };
  EXPECT_EQ(init("other"), ErrorCode::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(init(std::nullopt), ErrorCode::kNone) << "Write on any topic is enough";
}

// Goal: Describe on the cluster allows only the read-only admin methods. Method: one of each kind.
TEST_F(Guards, SeparateReadingFromChangingTheCluster) {
  allow(Operation::kDescribe, Resource::kCluster, std::string(auth::kClusterName));
  enforce();
  const auto error_of = [&](const char* method) {
    return call<wire::MoldauAdminResponse>(wire::MoldauAdminRequest{.method = method}, 0)
        .error_code;
  };
  EXPECT_EQ(error_of(proto::methods::kClusterHealth), ErrorCode::kNone);
  EXPECT_EQ(error_of(proto::methods::kDrainBroker), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(error_of(proto::methods::kDescribeLinks), ErrorCode::kNone);
  for (const char* method : {proto::methods::kAlterLink.name, proto::methods::kAlterMirrors.name,
                             proto::methods::kPreviewLink.name, proto::methods::kVerifyLink.name}) {
    EXPECT_EQ(error_of(method), ErrorCode::kClusterAuthorizationFailed) << method;
  }
}

// Goal: a partition's tiers need Describe on its topic, and a broker's problems, which name any
// topic, need it on the cluster. Method: ask for both, and repeat a partition.
TEST_F(Guards, ProtectTheDescriptionOfTiers) {
  for (const char* name : {"hidden", "visible"}) create_topic(name, 1);
  allow(Operation::kDescribe, Resource::kTopic, "visible");
  enforce();
  wire::MoldauDescribeTiersRequest request{.topics = {{"visible", {0, 0}}, {"hidden", {0}}}};
  ErrorsByName errors;
  for (const auto& topic : call<wire::MoldauDescribeTiersResponse>(request, 0).topics) {
    ASSERT_EQ(topic.partitions.size(), 1U);
    errors[topic.name] = topic.partitions[0].error_code;
  }
  EXPECT_EQ(errors, (ErrorsByName{{"hidden", ErrorCode::kTopicAuthorizationFailed},
                                  {"visible", ErrorCode::kNone}}));
  request.include_problems = true;
  EXPECT_EQ(call<wire::MoldauDescribeTiersResponse>(request, 0).error_code,
            ErrorCode::kClusterAuthorizationFailed);
}

class ClientQuotas : public NodeTest {
 protected:
  using Entity = std::vector<wire::AlterClientQuotasRequest::EntityData>;

  ClientQuotas() { start({}); }

  ErrorCode set(const Entity& entity, const std::string& key, double value) {
    wire::AlterClientQuotasRequest request;
    request.entries.push_back({.entity = entity, .ops = {{.key = key, .value = value}}});
    return call<wire::AlterClientQuotasResponse>(request, 1).entries.at(0).error_code;
  }
};

// Goal: the filters of KIP-546 select the right entities. Method: each entity has its own value.
TEST_F(ClientQuotas, AreFoundByFilter) {
  EXPECT_EQ(set({{"user", std::nullopt}}, "producer_byte_rate", 1), ErrorCode::kNone);
  set({{"user", "alice"}}, "producer_byte_rate", 2);
  set({{"user", "alice"}, {"client-id", "app"}}, "producer_byte_rate", 4);
  set({{"client-id", "app"}}, "producer_byte_rate", 8);
  const auto sum = [&](std::int8_t match_type, const std::optional<std::string>& name,
                       bool strict) {
    const wire::DescribeClientQuotasRequest request{
        .components = {{.entity_type = "user", .match_type = match_type, .match = name}},
        .strict = strict};
    const auto response = call<wire::DescribeClientQuotasResponse>(request, 1);
    double total = 0;
    for (const auto& entry : response.entries.value()) total += entry.values.at(0).value;
    return total;
  };
  EXPECT_EQ(sum(0, "alice", false), 2 + 4);
  EXPECT_EQ(sum(0, "alice", true), 2);
  EXPECT_EQ(sum(1, std::nullopt, false), 1);
  EXPECT_EQ(sum(2, std::nullopt, false), 1 + 2 + 4);
}

// Goal: a malformed quota is rejected. Method: one request for each mistake.
TEST_F(ClientQuotas, RejectBadEntries) {
  EXPECT_EQ(set({{"group", "g"}}, "producer_byte_rate", 1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set({{"user", ""}}, "producer_byte_rate", 1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set({{"user", "a"}, {"user", "b"}}, "producer_byte_rate", 1),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(set({{"user", "a"}}, "speed", 1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set({{"user", "a"}}, "producer_byte_rate", -1), ErrorCode::kInvalidRequest);
}

// Goal: as in KIP-599, a client over its mutation quota is rejected, but an old one is only
// throttled. Method: one large topic uses up the quota.
TEST_F(ClientQuotas, LimitTheCreationOfPartitions) {
  set({{"user", std::nullopt}}, "controller_mutation_rate", 1);
  create_topic("large", 20);
  wire::CreateTopicsRequest request;
  request.topics.push_back({.name = "next", .num_partitions = 1, .replication_factor = 1});
  const auto strict = call<wire::CreateTopicsResponse>(request, 6);
  EXPECT_EQ(strict.topics.at(0).error_code, ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_GT(strict.throttle_time_ms, 0);
  const auto old = call<wire::CreateTopicsResponse>(request, 5);
  EXPECT_EQ(old.topics.at(0).error_code, ErrorCode::kNone);
  EXPECT_GT(old.throttle_time_ms, 0);
}

using ScramCredentials = NodeTest;

// Goal: each user of a request gets its own result, and a rejected one is not stored. Method: a
// valid user, one that appears twice, and one with too few iterations.
TEST_F(ScramCredentials, AreChangedUserByUser) {
  start({});
  wire::AlterUserScramCredentialsRequest request;
  for (const std::string name : {"good", "twice", "twice", "weak"}) {
    request.upsertions.push_back({.name = name,
                                  .mechanism = 2,
                                  .iterations = name == "weak" ? 1 : 8192,
                                  .salt = base::Bytes(16),
                                  .salted_password = base::Bytes(64)});
  }
  ErrorsByName errors;
  for (const auto& each : call<wire::AlterUserScramCredentialsResponse>(request, 0).results)
    errors[each.user] = each.error_code;
  EXPECT_EQ(errors, (ErrorsByName{{"good", ErrorCode::kNone},
                                  {"twice", ErrorCode::kDuplicateResource},
                                  {"weak", ErrorCode::kUnacceptableCredential}}));
  const auto users = call<wire::DescribeUserScramCredentialsResponse>(
                         wire::DescribeUserScramCredentialsRequest(), 0)
                         .results;
  ASSERT_EQ(users.size(), 1U);
  EXPECT_EQ(users[0].credential_infos.at(0).iterations, 8192);
}

}  // namespace
}  // namespace broker::test
