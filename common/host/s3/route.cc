#include "common/host/s3/route.h"

#include <unistd.h>

#include <utility>

#include "common/io/http_redirect.h"
#include "common/s3/proxy.h"

namespace host {
namespace {

// A bucket's policy can deny the requests that do not come from its own network.
bool has_reached_server(const io::HttpResult& response) {
  return response && response->status != 403 && response->status != 502;
}

HttpClientOptions without_proxy(HttpClientOptions options) {
  options.proxy.reset();
  return options;
}

}  // namespace

class Route::Client final : public io::HttpClient {
 public:
  explicit Client(Route& route)
      : route_(route),
        proxied_(route.store_.make_client(route.options_)),
        direct_(route.store_.make_client(without_proxy(route.options_))) {}

  io::HttpResult send(const io::HttpRequest& request) override {
    if (route_.way_ == Way::kDirect) return direct_->send(request);
    io::HttpResult first = proxied_->send(request);
    if (has_reached_server(first)) route_.way_ = Way::kProxy;
    if (route_.way_ == Way::kProxy ||
        (!first && first.error().kind == io::HttpError::Kind::kCancelled))
      return first;
    io::HttpResult second = direct_->send(request);
    if (!second) return first;
    Way undecided = Way::kUndecided;
    if (has_reached_server(second) &&
        route_.way_.compare_exchange_strong(undecided, Way::kDirect)) {
      route_.diag_.warn(
          "s3", "HTTPS_PROXY is bypassed, because only a direct connection works",
          {{"server", io::HttpUrl::split(request.url).origin},
           {"error", first ? "HTTP " + std::to_string(first->status) : first.error().to_string()}});
    }
    return second;
  }
  void cancel() override {
    proxied_->cancel();
    direct_->cancel();
  }

 private:
  Route& route_;
  const std::unique_ptr<io::HttpClient> proxied_;
  const std::unique_ptr<io::HttpClient> direct_;
};

Route::Route(const S3Options& store, const std::string& url, HttpClientOptions options,
             base::Diag& diag)
    : store_(store), options_(std::move(options)), diag_(diag) {
  const std::string bundle = store.environment("AWS_CA_BUNDLE");
  if (!bundle.empty() && options_.tls.ca_file.empty())
    options_.tls.extra_ca_files.push_back(bundle);
  const auto server = url.empty() ? std::nullopt : io::HttpUrl::split(url).server();
  if (!server || !server->has_tls) return;
  if (!bundle.empty() && access(bundle.c_str(), R_OK) != 0)
    diag.warn("s3", "AWS_CA_BUNDLE is ignored, because it cannot be read", {{"file", bundle}});

  std::string proxy = store.proxy;
  for (const char* name : {"https_proxy", "HTTPS_PROXY"}) {
    if (proxy.empty()) proxy = store.environment(name);
  }
  const std::string exceptions =
      store.environment("no_proxy") + "," + store.environment("NO_PROXY");
  if (proxy.empty() || proxy == "none" || s3::bypasses_proxy(exceptions, *server)) return;
  options_.proxy = s3::parse_proxy(proxy);
  if (options_.proxy) {
    way_ = store.proxy.empty() ? Way::kUndecided : Way::kProxy;
  } else {
    diag.warn("s3", "HTTPS_PROXY is ignored, because it is not http://[USER:PASSWORD@]HOST[:PORT]",
              {});
  }
}

std::unique_ptr<io::HttpClient> Route::make_client() {
  if (options_.proxy) return std::make_unique<Client>(*this);
  return store_.make_client(options_);
}

std::string Route::describe_proxy() const {
  return options_.proxy && way_ != Way::kDirect ? options_.proxy->server.origin() : "none";
}

}  // namespace host
