// The Java twin of pod_pauses.py: a producer and a consumer with default settings, and their longest pauses.
//
// usage: Pauses BOOTSTRAP TOPIC PARTITIONS

import java.io.FileReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Pauses {
  private static final int WARM_UP = 250; // records of a partition that are not measured

  private final long[] count;
  private final long[] last;
  private final double[] longest;

  Pauses(int partitions) {
    count = new long[partitions];
    last = new long[partitions];
    longest = new double[partitions];
  }

  synchronized void event(int partition) {
    extend(partition);
    last[partition] = System.nanoTime();
    count[partition]++;
  }

  private void extend(int partition) {
    if (count[partition] < WARM_UP) return;
    longest[partition] = Math.max(longest[partition], (System.nanoTime() - last[partition]) / 1_000_000 / 1e3);
  }

  synchronized String json() {
    for (int partition = 0; partition < count.length; partition++) extend(partition);
    return "{\"records\": " + Arrays.toString(count) + ", \"pauses\": " + Arrays.toString(longest) + "}";
  }

  static void consume(Properties common, String topic, Pauses received) {
    Properties settings = new Properties();
    settings.putAll(common);
    settings.put("group.id", topic);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (true) consumer.poll(Duration.ofSeconds(1)).forEach(each -> received.event(each.partition()));
    } catch (RuntimeException error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  public static void main(String[] arguments) throws Exception {
    Properties settings = new Properties();
    try (var file = new FileReader("/etc/moldau/user/client.properties")) {
      settings.load(file);
    }
    settings.put("bootstrap.servers", arguments[0]);
    String topic = arguments[1];
    int partitions = Integer.parseInt(arguments[2]);
    Pauses acked = new Pauses(partitions);
    Pauses received = new Pauses(partitions);
    AtomicInteger failed = new AtomicInteger();
    Thread consumer = new Thread(() -> consume(settings, topic, received));
    consumer.setDaemon(true);
    consumer.start();
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    for (long round = 0; ; round++) {
      for (int partition = 0; partition < partitions; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, "x"), (where, error) -> {
          if (error == null) acked.event(where.partition());
          else failed.incrementAndGet();
        });
      }
      if (round % 50 == 0) {
        System.out.println("{\"failed\": " + failed + ", \"producer\": " + acked.json() + ", \"consumer\": "
            + received.json() + "}");
      }
      Thread.sleep(20);
    }
  }
}
