// What the passes of a link's coordinator need from the broker. It lives on the home executor, and
// outlives the passes' tasks.
#pragma once

#include "common/client/client.h"
#include "common/config/broker_config.h"
#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace proto {
class SyncLinkReply;
class SyncLinkRequest;
}  // namespace proto

namespace broker {

class SyncHost {
 public:
  virtual ~SyncHost() = default;

  virtual client::Client& source() = 0;
  virtual client::Client& local() = 0;
  // It may be used only while image_for() returns an image.
  virtual const config::BrokerConfig& config() const = 0;
  // Returns the latest image, or null if these settings have changed, so that their pass must end.
  virtual meta::ImagePtr image_for(const meta::Link& link) const = 0;
  // Fills in who asks, calls the controller, and waits until the image has the changes.
  virtual io::Task<client::Try<proto::SyncLinkReply>> submit(proto::SyncLinkRequest request) = 0;
  // Returns whether the loss is stored. If it is not, it will be soon.
  virtual bool record(meta::Loss loss) = 0;
};

}  // namespace broker
