#include "broker/link/replaceable_security.h"

#include <cerrno>
#include <cstddef>
#include <functional>
#include <utility>

namespace broker {
namespace {

class LatestSourceNet final : public io::Net {
 public:
  LatestSourceNet(std::function<SourceSecurityPtr()> latest, std::size_t reactor)
      : latest_(std::move(latest)), reactor_(reactor) {}

  io::IoResult<io::Address> listen(const io::Address&, Accept) override {
    return io::io_failure(ENOTSUP, "the network of a cluster link does not listen");
  }
  void stop_listening() override {}
  void connect(const io::Address& address, Connected done) override {
    latest_()->nets[reactor_]->connect(address, std::move(done));
  }

 private:
  const std::function<SourceSecurityPtr()> latest_;
  const std::size_t reactor_;
};

}  // namespace

void ReplaceableSecurity::replace(SourceSecurityPtr next) {
  const SourceSecurityPtr present = latest_->load();
  if (present == nullptr || present->version != next->version) latest_->store(std::move(next));
}

SourceSecurityPtr ReplaceableSecurity::view() const {
  SourceSecurity view{.latest = [latest = latest_] { return latest->load(); }};
  view.nets.resize(view.latest()->nets.size());
  for (std::size_t i = 0; i < view.nets.size(); ++i)
    view.nets[i] = std::make_shared<LatestSourceNet>(view.latest, i);
  return std::make_shared<const SourceSecurity>(std::move(view));
}

}  // namespace broker
