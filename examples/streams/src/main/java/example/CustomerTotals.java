package example;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/**
 * Adds up the orders of each customer in a state store and writes the totals to the topic "customer-totals". The input
 * offsets, the store's changelog and the output are committed in one transaction, so each order counts exactly once.
 */
public class CustomerTotals {
  private static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) {
    var builder = new StreamsBuilder();
    builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(CustomerTotals::cents)
        .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
        .reduce(Long::sum, Materialized.as("totals"))
        .toStream()
        .mapValues(total -> total.toString())
        .to("customer-totals", Produced.with(Serdes.String(), Serdes.String()));

    var config = new Properties();
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG,
        System.getenv().getOrDefault("MOLDAU_BROKERS", "127.0.0.1:9092"));
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, "streams-example");
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    // After a restart, the application waits this long for its previous instance. The default is 45 seconds.
    config.put(StreamsConfig.consumerPrefix(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG), 10_000);

    var streams = new KafkaStreams(builder.build(), config);
    var stopped = new CompletableFuture<Void>();
    streams.setStateListener((state, _) -> {
      System.out.println("state: " + state);
      if (state == KafkaStreams.State.NOT_RUNNING) {
        stopped.complete(null);
      } else if (state == KafkaStreams.State.ERROR) {
        stopped.completeExceptionally(new IllegalStateException("Kafka Streams failed; the cause is logged above"));
      }
    });
    // close() can return before the listener has heard of the last state, so the JVM waits for that too.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      streams.close();
      stopped.exceptionally(_ -> null).join();
    }));
    streams.start();
    stopped.join();
  }

  /** Returns the price of an order, or nothing if the record is not an order. */
  private static List<Long> cents(String order) {
    try {
      var cents = JSON.readTree(order == null ? "" : order).path("cents");
      if (cents.isIntegralNumber()) {
        return List.of(cents.asLong());
      }
    } catch (JsonProcessingException _) {
      // The record is reported below.
    }
    System.err.println("skipped a record that is not an order: " + order);
    return List.of();
  }
}
