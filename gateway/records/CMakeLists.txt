moldau_library(gateway_records
  SOURCES partition_queue.cc produce.cc schema_codec.cc shared_producer.cc topic_cache.cc
  DEPS gateway_api text)
