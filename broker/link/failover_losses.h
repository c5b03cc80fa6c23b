// Describes the failovers after which groups may skip records. It is pure.
#pragma once

#include <optional>

#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace broker {

std::optional<meta::Loss> loss_by_early_failover(const meta::Link& link);
std::optional<meta::Loss> loss_by_unfinished_reversal(const meta::Link& link,
                                                      const meta::Image& image);

}  // namespace broker
