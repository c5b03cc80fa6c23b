-- totals.py runs the statements one by one, and needs the empty line after each.

-- The Kafka table is a consumer and stores nothing. config.xml has it read only committed records. It reads each value
-- as text, so a record that is not an order cannot stop it, and each record gives one row. It ignores empty values.
CREATE TABLE orders_topic (payload String)
ENGINE = Kafka
SETTINGS kafka_broker_list = '${brokers}',
         kafka_topic_list = 'orders',
         kafka_group_name = '${group}',
         kafka_format = 'RawBLOB',
         kafka_flush_interval_ms = 1000;

-- Each record is stored with its position in the topic. Delivery is at least once, so a record can arrive again after
-- a crash. It then replaces its first copy.
CREATE TABLE records (partition UInt64, offset UInt64, customer String, payload String, cents Int64, is_order Bool)
ENGINE = ReplacingMergeTree
ORDER BY (partition, offset);

CREATE MATERIALIZED VIEW store_records TO records AS
SELECT _partition AS partition, _offset AS offset, _key AS customer, payload, JSONExtractInt(payload, 'cents') AS cents,
       _key != '' AND JSONType(payload, 'cents') = 'Int64' AS is_order
FROM orders_topic;

-- FINAL leaves out the copies that ClickHouse has not removed yet.
CREATE VIEW totals AS
SELECT customer, count() AS orders, sum(cents) AS cents
FROM records FINAL
WHERE is_order
GROUP BY customer
ORDER BY customer;

CREATE VIEW skipped AS
SELECT partition, offset FROM records FINAL WHERE NOT is_order ORDER BY partition, offset;
