# /// script
# requires-python = ">=3.14"
# dependencies = ["pyspark==4.3.0"]
# ///
"""Runs a SQL query over the topic `orders` with Spark: once, or continuously with --stream."""

import argparse
import os
import signal

from pyspark.sql import SparkSession

QUERY = """
    SELECT customer, count(*) AS orders, sum(purchase.cents) AS cents
    FROM (SELECT CAST(key AS STRING) AS customer,
                 from_json(CAST(value AS STRING), 'item STRING, cents LONG') AS purchase
          FROM orders)
    WHERE purchase.cents IS NOT NULL
    GROUP BY customer
    ORDER BY customer
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--stream", action="store_true", help="print the result again whenever orders arrive")
    stream = parser.parse_args().stream

    spark = (
        SparkSession.builder.master("local[2]")
        .config("spark.jars.packages", "org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0")
        .config("spark.jars.ivySettings", os.path.join(os.path.dirname(os.path.abspath(__file__)), "ivysettings.xml"))
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.ui.enabled", "false")
        .config("spark.sql.shuffle.partitions", "2")
        .getOrCreate()
    )
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # With PySpark's own handler, Ctrl-C prints stack traces.

    source = {
        "kafka.bootstrap.servers": os.environ.get("MOLDAU_BROKERS", "127.0.0.1:9092"),
        "kafka.isolation.level": "read_committed",
        "subscribe": "orders",
        "startingOffsets": "earliest",
    }
    reader = spark.readStream if stream else spark.read
    reader.format("kafka").options(**source).load().createOrReplaceTempView("orders")
    totals = spark.sql(QUERY)
    if stream:
        totals.writeStream.outputMode("complete").format("console").start().awaitTermination()
    else:
        totals.show()


if __name__ == "__main__":
    main()
