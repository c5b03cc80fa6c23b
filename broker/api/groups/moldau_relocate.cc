// MoldauRelocate, version 0, is Moldau's own API between brokers. It returns the records that leave
// a coordinator partition, one page at a time (broker/coordination/relocator.h).
#include "broker/api/handlers.h"
#include "broker/coordination/relocator.h"

namespace broker::api {

void moldau_relocate(Context& context, const wire::MoldauRelocateRequest& request,
                     Reply<wire::MoldauRelocateResponse> reply) {
  context.node.relocator->page(
      request, context.reactor.executor,
      [reply = std::move(reply)](const wire::MoldauRelocateResponse& page) mutable {
        reply(page);
      });
}

}  // namespace broker::api
