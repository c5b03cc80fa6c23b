package example;

import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints the records of the topic "orders" as a member of a consumer group, until you press Ctrl-C. */
public class OrderConsumer {
  public static void main(String[] args) {
    var config = new Properties();
    config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
        System.getenv().getOrDefault("MOLDAU_BROKERS", "127.0.0.1:9092"));
    config.put(ConsumerConfig.GROUP_ID_CONFIG, "java-example");
    config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    config.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");

    // Closing the consumer commits the offsets and leaves the group, so the JVM waits for that before it exits.
    var closed = new CompletableFuture<Void>();
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      Runtime.getRuntime().addShutdownHook(new Thread(() -> {
        consumer.wakeup();
        closed.join();
      }));
      consumer.subscribe(List.of("orders"));
      while (true) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println(record.key() + " " + record.value());
        }
      }
    } catch (WakeupException _) {
      // The shutdown hook interrupted poll().
    } finally {
      closed.complete(null);
    }
  }
}
