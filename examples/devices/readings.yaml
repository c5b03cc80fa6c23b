# Appends the topic "readings" to an Iceberg table. The worker is that of ../iceberg/connect.yaml.
# run.py fills in the warehouse, and turns two dollar signs into one.
apiVersion: moldau.dev/v1
kind: Connector
metadata:
  name: readings-table
spec:
  connectRef: {name: lake}
  class: org.apache.iceberg.connect.IcebergSinkConnector
  config:
    topics: readings
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.json.JsonConverter
    value.converter.schemas.enable: "false"
    # A reading that is not JSON, or whose numbers are not numbers, is logged and skipped.
    transforms: types
    transforms.types.type: org.apache.kafka.connect.transforms.Cast$$Value
    transforms.types.spec: celsius:float64,sequence:int64
    errors.tolerance: all
    errors.log.enable: "true"
    iceberg.catalog.type: hadoop
    iceberg.catalog.warehouse: $warehouse  # The table stores this path, so a relative one works from only one folder.
    iceberg.tables: home.readings
    iceberg.tables.auto-create-enabled: "true"
    iceberg.tables.evolve-schema-enabled: "true"
    iceberg.control.commit.interval-ms: "10000"
    iceberg.kafka.auto.offset.reset: by_duration:PT12H
    iceberg.kafka.session.timeout.ms: "10000"
