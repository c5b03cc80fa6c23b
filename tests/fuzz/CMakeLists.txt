# libFuzzer targets, one per parser of outside bytes; built by the preset "fuzz" only. Each runs as
# `build/fuzz/fuzz/NAME tests/fuzz/corpus/DIR`, with -runs=N or -max_total_time=S.
moldau_fuzz(fuzz_wire SOURCES fuzz_wire.cc DEPS wire_codecs)
moldau_fuzz(fuzz_frame SOURCES fuzz_frame.cc DEPS wire)
moldau_fuzz(fuzz_login SOURCES fuzz_login.cc DEPS host_tls)
moldau_fuzz(fuzz_text SOURCES fuzz_text.cc DEPS cli_text config auth OpenSSL::Crypto)
moldau_fuzz(fuzz_telemetry SOURCES fuzz_telemetry.cc DEPS broker_telemetry)
# The libraries of these parsers would need most of the broker, which takes long to build with the sanitizers.
set(bucket_parsers tier/audit/segment_description.cc tier/read/segment_index.cc)
list(TRANSFORM bucket_parsers PREPEND ${CMAKE_SOURCE_DIR}/broker/)
moldau_fuzz(fuzz_bucket SOURCES fuzz_bucket.cc ${bucket_parsers} DEPS s3 broker_tier_core broker_log)
moldau_fuzz(fuzz_coordinator_records SOURCES fuzz_coordinator_records.cc DEPS broker_group broker_share_state)
