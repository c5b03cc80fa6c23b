#include "gateway/registry/permissions.h"

#include <algorithm>
#include <vector>

#include "gateway/registry/subject_name.h"

namespace registry {
namespace {

using Resource = Question::Resource;

// A subject that names no topic is governed by the ACLs of a topic with its own name, which need
// not exist.
std::string acl_name_of(std::string_view subject) {
  constexpr std::size_t kTopicBytesMax = 249;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  std::string name(topic_of(subject).value_or(local_name_of(subject)).substr(0, kTopicBytesMax));
  std::ranges::replace_if(name, [&](char c) { return !kAllowed.contains(c); }, '_');
  return name;
}

bool is_import(std::string_view subject) { return subject.ends_with(".proto"); }

std::string_view acl_operation(auth::Operation operation) {
  if (operation == auth::Operation::kWrite) return "Write";
  if (operation == auth::Operation::kDelete) return "Delete";
  return operation == auth::Operation::kAlterConfigs ? "AlterConfigs" : "Read, Write or Describe";
}

std::unexpected<Failure> denied(auth::Operation operation, std::string_view subject) {
  return fail(Code::kDenied, "Access to subject '" + std::string(subject) +
                                 "' is denied. It needs " + std::string(acl_operation(operation)) +
                                 " on topic '" + acl_name_of(subject) + "'.");
}

}  // namespace

bool Permissions::ask(Question question) {
  if (trust_ == Trust::kAll) return true;
  const auto known = answers_.find(question);
  if (known == answers_.end()) {
    questions_.insert(std::move(question));
    return false;
  }
  return known->second ||
         (question.resource != Resource::kSchemaTopic && ask({Resource::kSchemaTopic}));
}

// A consumer's ACLs say nothing about a subject that names no topic, so everybody may read those.
bool Permissions::may_read(std::string_view subject) {
  if (trust_ != Trust::kNone) return true;
  const auto topic = topic_of(subject);
  return !topic || ask({.topic = std::string(*topic)});
}

bool Permissions::may_read(const StoredSchema& schema) {
  if (trust_ != Trust::kNone) return true;
  const auto is_readable = [this](std::string_view subject) { return may_read(subject); };
  if (std::ranges::any_of(schema.versions, is_readable, &SubjectVersion::subject)) return true;
  return !has_questions() &&
         std::ranges::any_of(subjects_that_refer_to(schema.versions), is_readable);
}

bool Permissions::may_read(const SubjectVersion& which) {
  const auto is_readable = [this](std::string_view subject) { return may_read(subject); };
  return is_readable(which.subject) ||
         (!has_questions() && std::ranges::any_of(subjects_that_refer_to({which}), is_readable));
}

// Follows references backwards, directly and indirectly.
std::set<std::string_view> Permissions::subjects_that_refer_to(
    std::set<SubjectVersion> targets) const {
  std::set<std::string_view> subjects;
  std::set<std::uint64_t> seen;
  while (!targets.empty()) {
    const auto target = targets.extract(targets.begin());
    for (const StoredSchema* referrer : state_.referrers_of(target.value())) {
      if (!seen.insert(referrer->serial).second) continue;
      for (const SubjectVersion& each : referrer->versions) {
        subjects.insert(each.subject);
        targets.insert(each);
      }
    }
  }
  return subjects;
}

Try<void> Permissions::check_reading(std::string_view subject) {
  if (may_read(subject)) return {};
  return denied(auth::Operation::kDescribe, subject);
}

// Serializers register a schema's imports, and with some strategies the schema itself, under names
// that no topic has. Any producer may create such a subject. Only an import may get more versions
// in this way, and only from someone who can write to every topic that depends on it. Otherwise a
// producer could gain that right by referring to a subject.
Try<void> Permissions::check_registering(std::string_view subject) {
  const auto allowed = check(auth::Operation::kWrite, subject);
  if (allowed || topic_of(subject) || has_questions()) return allowed;
  std::set<SubjectVersion> versions;
  for (const auto& [number, version] : state_.versions_of(subject))
    versions.insert({std::string(subject), number});
  if (versions.empty())
    return ask({Resource::kSomeTopic, auth::Operation::kWrite}) ? Try<void>() : allowed;
  if (!is_import(subject)) return allowed;
  std::vector<bool> answers;
  for (const std::string_view referrer : subjects_that_refer_to(std::move(versions))) {
    if (!is_import(referrer))
      answers.push_back(
          ask({.operation = auth::Operation::kWrite, .topic = acl_name_of(referrer)}));
  }
  return answers.empty() || std::ranges::count(answers, false) > 0 ? allowed : Try<void>();
}

Try<void> Permissions::check(auth::Operation operation, std::string_view scope) {
  if (local_name_of(scope).empty()) return check_administering("Changing a whole context");
  if (ask({.operation = operation, .topic = acl_name_of(scope)})) return {};
  if (!topic_of(scope) && !has_questions() && check_administering("")) return {};
  return denied(operation, scope);
}

Try<void> Permissions::check_administering(std::string_view action) {
  if (ask({Resource::kCluster, auth::Operation::kAlterConfigs})) return {};
  return fail(Code::kDenied, std::string(action) + " needs AlterConfigs on the cluster.");
}

}  // namespace registry
