#include "broker/log/recovery/recovery_debt.h"

namespace broker {

void RecoveryDebt::on_limit(std::function<void()> listener) {
  base::Lock lock(mutex_);
  listener_ = std::move(listener);
}

void RecoveryDebt::add(std::uint64_t bytes) {
  const std::uint64_t before = bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (before >= limit_ || before + bytes < limit_) return;
  base::Lock lock(mutex_);
  if (listener_) listener_();
}

}  // namespace broker
