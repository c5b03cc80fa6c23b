#include "broker/partition/log_config.h"

namespace broker {

LogConfig log_config(const config::TopicConfig& config) {
  LogConfig out;
  out.segment_bytes = static_cast<std::uint64_t>(config.segment_bytes);
  out.segment_ms = config.segment_ms;
  out.segment_jitter_ms = config.segment_jitter_ms;
  out.segment_index_bytes = static_cast<std::uint32_t>(config.segment_index_bytes);
  out.index_interval_bytes = static_cast<std::uint32_t>(config.index_interval_bytes);
  out.retention_ms = config.retention_ms;
  out.retention_bytes = config.retention_bytes;
  out.file_delete_delay_ms = config.file_delete_delay_ms;
  out.max_compaction_lag_ms = config.max_compaction_lag_ms;
  out.producer_id_expiration_ms = config.producer_id_expiration_ms;
  out.deletes = config.deletes;
  out.compacted = config.compacts;
  out.tiered = config.remote_storage_enable;
  out.local_retention_ms = config.effective_local_retention_ms();
  out.local_retention_bytes = config.effective_local_retention_bytes();
  out.upload_max_ms = config.remote_upload_max_ms;
  return out;
}

}  // namespace broker
