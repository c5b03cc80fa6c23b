#include "common/host/tls_watch.h"

#include "common/host/system_clock.h"

namespace host {

TlsWatch::~TlsWatch() {
  end_.set_value();
  if (thread_.joinable()) thread_.join();
}

TlsWatch::Added TlsWatch::add(const std::string& name, const TlsContext::Made& made) {
  if (!made) return std::unexpected(made.error());
  all_.emplace_back().name = name;
  all_.back().context = *made;
  return made->get();
}

TlsWatch::Added TlsWatch::add_node(const std::string& folder, base::NodeRole role,
                                   std::int32_t id) {
  auto added = add("node", TlsContext::of_node(folder));
  if (!added) return std::unexpected("moldau.node.tls.location: " + added.error());
  const std::string is = (*added)->node().value().path();
  const std::string wanted = base::NodeIdentity{.role = role, .id = id}.path();
  if (is == wanted) return added;
  return std::unexpected("moldau.node.tls.location: " + folder + " is of " + is + ", and this is " +
                         wanted);
}

void TlsWatch::start(Metrics& metrics) {
  if (all_.empty()) return;
  for (Watched& each : all_) {
    metrics.gauge("moldau_tls_certificate_expiry_timestamp_seconds",
                  "When the certificate in use ends.", {{"certificate", each.name}},
                  [&each] { return static_cast<double>(each.context->valid_until()) / 1000; });
    metrics.gauge(
        "moldau_tls_certificate_troubled", "1 while its files cannot be used, or it has expired.",
        {{"certificate", each.name}}, [&each] { return each.troubled_rounds > 1 ? 1.0 : 0.0; });
  }
  thread_ = std::thread([this, end = end_.get_future()] {
    while (end.wait_for(std::chrono::seconds(1)) == std::future_status::timeout) {
      for (Watched& each : all_) look(each);
    }
  });
}

void TlsWatch::look(Watched& watched) {
  const auto changed = watched.context->refresh();
  if (changed && *changed) watched.rounds_in_use = 0;
  // gRPC takes them up to a second later.
  if (watched.context->node() && watched.rounds_in_use < 3 && ++watched.rounds_in_use == 3)
    fingerprint_ = std::make_shared<const std::string>(watched.context->fingerprint());
  if (changed && *changed)
    diag_.info("tls", "certificate reloaded", {{"certificate", watched.name}});
  std::string trouble = changed ? "" : changed.error() + "; the one before stays in use";
  if (changed && watched.context->valid_until() < SystemClock().wall_ms())
    trouble = "it has expired";
  if (trouble != watched.trouble) watched.troubled_rounds = 0;
  watched.trouble = trouble;
  // Not the first time: a key and its certificate are two files.
  if (!trouble.empty() && ++watched.troubled_rounds == 2) {
    diag_.error("tls", "certificate cannot be used",
                {{"certificate", watched.name}, {"why", trouble}});
  }
}

}  // namespace host
