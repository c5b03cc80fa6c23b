// Apache Kafka's idempotent producer sends keyed records of 1 KiB over TLS, in batches of at most four. It warms up for
// at most ten seconds, and then prints how many records were acknowledged in the given time, as bench_load does.
// usage: SmallBatches BOOTSTRAP TOPIC CA_FILE SECONDS
import java.util.Locale;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class SmallBatches {
  static final int SIZE = 1024, UNACKNOWLEDGED_MAX = 2000;

  static long send(KafkaProducer<byte[], byte[]> producer, String topic, double seconds) throws InterruptedException {
    Random random = new Random(1);
    Semaphore room = new Semaphore(UNACKNOWLEDGED_MAX);
    byte[] value = new byte[SIZE];
    random.nextBytes(value);
    long sent = 0;
    for (long end = System.nanoTime() + (long) (seconds * 1e9); System.nanoTime() < end; ++sent) {
      byte[] key = new byte[8];
      random.nextBytes(key);
      room.acquire();
      producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
        if (error != null) {
          error.printStackTrace();
          Runtime.getRuntime().halt(1);
        }
        room.release();
      });
    }
    producer.flush();
    return sent;
  }

  public static void main(String[] arguments) throws InterruptedException {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("security.protocol", "SSL");
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", arguments[2]);
    settings.put("batch.size", 4 * SIZE + 512);
    double seconds = Double.parseDouble(arguments[3]);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      send(producer, arguments[1], Math.min(seconds, 10));
      System.out.println("measuring");
      long began = System.nanoTime();
      long records = send(producer, arguments[1], seconds);
      double took = (System.nanoTime() - began) / 1e9;
      System.out.println("measured");
      System.out.printf(Locale.ROOT, "{\"records\": %d, \"seconds\": %.3f}%n", records, took);
    }
  }
}
