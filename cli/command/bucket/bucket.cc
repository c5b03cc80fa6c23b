// moldau bucket verify.
#include "cli/command/bucket/bucket.h"

#include <fmt/format.h>

#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/audit/limits.h"
#include "broker/tier/audit/prefix_audit.h"
#include "cli/client/event_loop.h"
#include "cli/command/bucket/bucket_report.h"
#include "cli/command/leaf.h"
#include "cli/command/progress.h"
#include "common/host/entropy.h"
#include "common/host/load_config.h"
#include "common/host/s3/open_store.h"
#include "common/host/system_clock.h"
#include "common/text/when.h"

namespace cli {
namespace {

namespace audit = broker::tier::audit;

struct BucketVerifyOptions {
  std::string config_file;
  std::vector<std::string> sets;
  std::vector<std::string> bucket_sets;  // These come from the options --s3-*.
  std::vector<std::string> topics;
  std::optional<std::string> at;
  audit::Options wanted;
};

config::TierConfig bucket_config_of(const BucketVerifyOptions& options) {
  std::vector<std::string> sets = options.sets;
  sets.insert(sets.end(), options.bucket_sets.begin(), options.bucket_sets.end());
  const auto given = host::load_config(options.config_file, sets, config::Program::kBoth);
  if (!given) throw usage_failure(given.error());
  config::Overrides settings;
  for (const auto& [key, each] : *given) {
    if (key.starts_with("moldau.s3.")) settings.emplace(key, each.value);
  }
  auto tier = config::TierConfig::from_settings(settings);
  if (!tier) throw usage_failure(tier.error().message);
  if (!tier->has_bucket())
    throw usage_failure("no bucket is named", "give --s3-bucket, or a broker's file with --config");
  return std::move(*tier);
}

audit::Options audit_options_of(const BucketVerifyOptions& options) {
  audit::Options wanted = options.wanted;
  wanted.patterns = options.topics;
  wanted.matches = [](const std::string& pattern, const std::string& topic) {
    return matches_any({pattern}, topic);
  };
  if (options.at) wanted.only.emplace();
  if (!options.at || options.at == "latest") return wanted;
  wanted.only->time_ms = text::parse_when(*options.at, Context::now());
  if (!wanted.only->time_ms || *wanted.only->time_ms > Context::now()) {
    throw usage_failure(fmt::format("--at {}: this is not a time in the past", *options.at),
                        "give latest, a time such as 2026-03-01T12:00:00Z, or an age such as 2h");
  }
  if (wanted.rebuilds)
    throw usage_failure("--rebuild writes the newest manifests, so --at can only be latest");
  return wanted;
}

io::Task<void> audit_into(audit::Services services, audit::Options wanted, audit::Report& report) {
  report = co_await audit::audit_prefix(services, std::move(wanted));
}

audit::Report run_audit(const config::TierConfig& tier, audit::Options wanted, Context& context) {
  const host::SystemClock clock;
  base::SilentDiag diag;
  base::Random random(host::system_seed());
  EventLoop loop(nullptr);
  const auto store = host::open_store(tier, clock, diag);
  if (!store) throw Failure(fmt::format("cannot use {}: {}", tier.location(), store.error()));
  for (const io::ObjectLane lane : {io::ObjectLane::kSmall, io::ObjectLane::kRead})
    (*store)->allow_threads(lane, audit::kPartitionsAtOnce * audit::kSegmentsAtOnce);
  Progress progress(context, "checking partitions");
  wanted.prefix = tier.prefix;
  wanted.on_progress = [&](std::uint64_t left) {
    progress.update(static_cast<std::int64_t>(left), "");
  };
  audit::Report report;
  host::Reactor& reactor = loop.reactor();
  reactor.post([&] {
    io::spawn(audit_into({**store, reactor, clock, random}, wanted, report),
              [&] { reactor.stop(); });
  });
  const auto earlier_handler = std::signal(SIGPIPE, SIG_IGN);
  reactor.run();
  (*store)->stop();
  std::signal(SIGPIPE, earlier_handler);
  return report;
}

void verify_bucket(const BucketVerifyOptions& options, Context& context) {
  const audit::Options wanted = audit_options_of(options);
  const config::TierConfig tier = bucket_config_of(options);
  const audit::Report report = run_audit(tier, wanted, context);
  const AuditScope scope{tier.location(), options.topics, wanted.reads_all};
  if (context.json()) {
    context.print_json(json_of_audit(report, scope));
  } else {
    context.print(text_of_audit(report, scope));
  }
  if (!report.has_passed) context.end_with(static_cast<int>(Exit::kFailure));
}

void add_location_options(CLI::App& command, BucketVerifyOptions& options) {
  const auto add = [&](const std::string& name, const char* type, const char* help) {
    const auto set = [&options, name](const std::string& value) {
      options.bucket_sets.push_back(fmt::format("moldau.s3.{}={}", name, value));
    };
    command.add_option_function<std::string>("--s3-" + name, set, help)->type_name(type);
  };
  add("bucket", "NAME", "The bucket, or the container on Azure");
  add("prefix", "PREFIX", "What the keys of the cluster's objects begin with");
  add("provider", "NAME", "One of s3, gcs and azure (default: s3)");
  add("endpoint", "URL", "The address of a server other than the provider's, such as MinIO");
  add("region", "REGION", "The bucket's region (default: AWS_REGION, or us-east-1)");
  add("account", "NAME", "The storage account on Azure");
  command
      .add_option("--config", options.config_file, "Take the bucket from a broker's config file")
      ->type_name("FILE");
  add_repeatable(command, "--set", options.sets, "Set one of a broker's moldau.s3 configs",
                 "KEY=VALUE");
}

}  // namespace

void add_bucket_commands(CLI::App& root, Context& context) {
  CLI::App* bucket = root.add_subcommand("bucket", "Check the backups and segments in a bucket");
  bucket->require_subcommand(1);
  const auto options = std::make_shared<BucketVerifyOptions>();
  CLI::App* verify = bucket->add_subcommand(
      "verify", "Check to which times a prefix can be restored, without a cluster");
  add_location_options(*verify, *options);
  verify->add_option("--at", options->at, "Check only a restore to this time, or to latest")
      ->type_name("TIME");
  add_repeatable(*verify, "--topic", options->topics, "Check only the topics that match",
                 "PATTERN");
  verify->add_flag("--read-all", options->wanted.reads_all,
                   "Download every segment, and check its checksums and offsets");
  CLI::Option* rebuild =
      verify->add_flag("--rebuild", options->wanted.rebuilds,
                       "Write new manifests where they are missing, damaged or outdated");
  verify
      ->add_flag("--with-holes", options->wanted.accepts_holes,
                 "Also rebuild where segments are missing. A cluster reports those as gaps")
      ->needs(rebuild);
  context.add_json_option(*verify);
  verify->footer(
      "Examples:\n"
      "  moldau bucket verify --s3-bucket my-bucket --s3-prefix prod\n"
      "  moldau bucket verify --config broker.yaml --topic orders --rebuild");
  verify->callback([options, &context] { verify_bucket(*options, context); });
}

}  // namespace cli
