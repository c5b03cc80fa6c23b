// Apache Kafka's producer, with its defaults, sends keyed records of 1 KiB on a fixed schedule. The output is that of
// `bench_load openloop`: latency counts from when a record was due until it is acknowledged.
// usage: KeyedRecords BOOTSTRAP TOPIC RATE LEAD_IN_SECONDS SECONDS
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class KeyedRecords {
  static final int SIZE = 1024;

  static double quantileMicros(long[] nanos, int start, int end, double fraction) {
    long[] sorted = Arrays.copyOfRange(nanos, start, end);
    Arrays.sort(sorted);
    return sorted[(int) (fraction * sorted.length)] / 1e3;
  }

  public static void main(String[] arguments) {
    double rate = Double.parseDouble(arguments[2]);
    int start = (int) (rate * Double.parseDouble(arguments[3]));
    int count = (int) (rate * Double.parseDouble(arguments[4])), end = start + count;
    long[] latency = new long[end];
    Random random = new Random(1);
    byte[] value = new byte[SIZE];
    random.nextBytes(value);
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0]);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(arguments[1]);
      long began = System.nanoTime();
      for (int next = 0; next < end; ++next) {
        int number = next;
        long due = began + (long) (number / rate * 1e9);
        while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
        if (number == start) System.out.println("measuring");
        byte[] key = new byte[8];
        random.nextBytes(key);
        producer.send(new ProducerRecord<>(arguments[1], key, value), (metadata, error) -> {
          if (error != null) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
          }
          latency[number] = System.nanoTime() - due;
        });
      }
      producer.flush();
      double seconds = (System.nanoTime() - began) / 1e9 - start / rate;
      System.out.println("measured");
      System.out.printf(Locale.ROOT, "{\"records\": %d, \"seconds\": %.3f, \"p50_us\": %.1f, \"p99_us\": %.1f, "
          + "\"first_p50_us\": %.1f, \"last_p50_us\": %.1f}%n", count, seconds,
          quantileMicros(latency, start, end, 0.5), quantileMicros(latency, start, end, 0.99),
          quantileMicros(latency, start, start + count / 3, 0.5), quantileMicros(latency, end - count / 3, end, 0.5));
    }
  }
}
