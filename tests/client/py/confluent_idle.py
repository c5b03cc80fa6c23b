"""A confluent-kafka producer that sends one record, and then stays connected until its input ends.

usage: confluent_idle.py BOOTSTRAP TOPIC CLIENT_ID"""

import sys

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1], "client.id": sys.argv[3]})
producer.produce(sys.argv[2], b"one")
producer.flush()
sys.stdin.read()
