"""Benchmarks of Moldau and Apache Kafka."""
