moldau_library(meta
  SOURCES access_changes.cc access_records.cc apply.cc broker_records.cc cluster_records.cc difference.cc features.cc image.cc
    tier/bucket.cc later_fields.cc link_records.cc tier/loss.cc snapshot.cc topic_name.cc topic_records.cc
    footprint/holders.cc topic_origins.cc
  DEPS auth base proto)
moldau_test(meta_test SOURCES apply_broker_test.cc apply_test.cc snapshot_test.cc persistent_test.cc
  access_changes_test.cc tier/bucket_test.cc tier/loss_test.cc link_records_test.cc reportable_text_test.cc topic_name_test.cc DEPS config meta)
