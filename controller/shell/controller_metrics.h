// The metrics of a controller and of its cluster. A controller process exports them, and so does
// the single node of `moldau dev`.
#pragma once

#include "common/config/broker_config.h"
#include "common/host/metrics/metrics.h"
#include "common/io/executor.h"
#include "controller/controller.h"

namespace controller::shell {

// `controller` runs on `home`, and both must exist for as long as `metrics` is scraped. While
// `home` does not respond, the series are absent.
void add_controller_metrics(host::Metrics& metrics, io::Executor& home,
                            const Controller& controller, const config::BrokerConfig& config);

}  // namespace controller::shell
