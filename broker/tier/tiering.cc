#include "broker/tier/tiering.h"

#include "common/io/object_store.h"

namespace broker {

Tiering::Tiering(Node& node, [[maybe_unused]] io::ObjectStore& store,
                 [[maybe_unused]] base::Random random)
    : node_(node) {}

Tiering::~Tiering() = default;

void Tiering::on_change([[maybe_unused]] const meta::Image& image,
                        [[maybe_unused]] const meta::Delta& delta) {
  if (node_.stopping) return;
}

void Tiering::stop() {}

}  // namespace broker
