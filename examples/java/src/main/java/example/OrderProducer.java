package example;

import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends three orders to the topic "orders" and prints where each was stored. */
public class OrderProducer {
  public static void main(String[] args) throws ExecutionException, InterruptedException {
    // The producer is idempotent and waits for all in-sync replicas by default.
    var config = new Properties();
    config.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
        System.getenv().getOrDefault("MOLDAU_BROKERS", "127.0.0.1:9092"));

    var orders = List.of(order("alice", "coffee", 450), order("bob", "tea", 300), order("alice", "cake", 525));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      var results = orders.stream().map(producer::send).toList();
      for (var result : results) {
        var stored = result.get();
        System.out.printf("sent to partition %d at offset %d%n", stored.partition(), stored.offset());
      }
    }
  }

  private static ProducerRecord<String, String> order(String customer, String item, int cents) {
    return new ProducerRecord<>("orders", customer, "{\"item\": \"%s\", \"cents\": %s}".formatted(item, cents));
  }
}
