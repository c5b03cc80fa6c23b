// An operator restores from a copy of the bucket that lacks objects of partition 0 of kOrders. When
// the new cluster reports a gap, the operator completes the copy or gives the records up.
#pragma once

#include <map>
#include <string>

#include "tests/sim/cluster/link/site.h"
#include "tests/sim/sim_object_store.h"

namespace sim {

class PartialCopy {
 public:
  // Takes the manifests, one segment or the whole folder out of the bucket.
  PartialCopy(SimBucket& bucket, const meta::Image& old, base::Random& random);

  bool gives_up() const { return gives_up_; }
  // Does what the operator does about the site's gaps. It may run the world.
  void attend(Site& site);

 private:
  SimBucket& bucket_;
  const bool gives_up_;
  std::map<std::string, SimBucket::Object> left_out_;
};

}  // namespace sim
