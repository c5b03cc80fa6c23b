// A blocking client of the schema registry's HTTP API. It uses only what Confluent's registry also
// has. Its methods throw cli::Failure if the registry cannot be reached or does not answer in JSON.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "common/cli/failure.h"
#include "common/io/http.h"
#include "gateway/json/json.h"
#include "gateway/shell/command/registry_address.h"

namespace gateway::command {

struct RegistryReply {
  int status = 0;
  Json body;

  bool is_ok() const { return status / 100 == 2; }
  // Returns the registry's error code, such as 40401, or else the status.
  std::int64_t code() const { return integer_member(body, "error_code").value_or(status); }
  std::string message() const;
};

// Returns /subjects/NAME.
std::string subject_path(std::string_view subject);
// Returns a schema's type as the API names it, which leaves out AVRO.
std::string type_in(const Json& schema);
// Returns the value of an option that takes a positive number or, if `allows_latest`, that word.
std::string checked_number(std::string_view option, const std::string& given, bool allows_latest);

class RegistryClient {
 public:
  RegistryClient(RegistryAddress address, std::unique_ptr<io::HttpClient> http,
                 std::chrono::milliseconds timeout);

  // Repeats the request while the registry is unavailable, until the timeout.
  RegistryReply send(const std::string& method, const std::string& target, const Json& body = {});
  // Returns the body, and throws if the reply is an error.
  Json call(const std::string& method, const std::string& target, const Json& body = {});
  cli::Failure failure_of(const RegistryReply& reply) const;

  // Throws if the URL was guessed, and the registry there says that it serves another cluster.
  void check_cluster(const std::string& cluster_id);

 private:
  const std::string& url() const { return address_.urls[url_index_]; }
  std::string address_hint() const;
  std::string authorization() const;

  RegistryAddress address_;
  std::size_t url_index_ = 0;
  std::unique_ptr<io::HttpClient> http_;
  std::chrono::milliseconds timeout_;
};

}  // namespace gateway::command
