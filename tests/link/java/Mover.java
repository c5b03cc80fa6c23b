import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A client that runs until its standard input ends, and prints each record that it has written or read.
 *
 * <p>Usage: Mover produce|transact|consume NAME TOPIC [KEY=VALUE...]
 */
public class Mover {
  static volatile boolean stopping = false;

  public static void main(String[] arguments) throws Exception {
    Properties settings = new Properties();
    for (int i = 3; i < arguments.length; i++) {
      String[] pair = arguments[i].split("=", 2);
      settings.put(pair[0], pair[1]);
    }
    Thread watcher = new Thread(Mover::awaitEndOfInput);
    watcher.setDaemon(true);
    watcher.start();
    if (arguments[0].equals("consume")) {
      consume(settings, arguments[2]);
    } else {
      produce(settings, arguments[1], arguments[2], arguments[0].equals("transact"));
    }
  }

  static void awaitEndOfInput() {
    try {
      System.in.readAllBytes();
    } catch (java.io.IOException error) {
      error.printStackTrace();
    }
    stopping = true;
  }

  static void print(String topic, int partition, long offset, String key, String value) {
    System.out.println(String.join(" ", topic, "" + partition, "" + offset, key, value));
  }

  /** Several requests are in flight at a time, so that their order matters. */
  static void produce(Properties settings, String name, String topic, boolean transacts) throws Exception {
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      if (transacts) producer.initTransactions();
      for (int first = 0; !stopping; first += 20) {
        if (transacts) producer.beginTransaction();
        List<Future<RecordMetadata>> answers = new ArrayList<>();
        for (int number = first; number < first + 20; number++) {
          answers.add(producer.send(new ProducerRecord<>(topic, "key-" + number % 23, name + "-" + number)));
          Thread.sleep(3);
        }
        if (transacts) {
          producer.flush();  // docs/guide/transactions.md has the reason.
          producer.commitTransaction();
        }
        for (int number = first; number < first + 20; number++) {
          RecordMetadata answer = answers.get(number - first).get();
          print(topic, answer.partition(), answer.offset(), "key-" + number % 23, name + "-" + number);
        }
      }
    }
  }

  static void consume(Properties settings, String topic) {
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!stopping) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(50))) {
          print(topic, record.partition(), record.offset(), record.key(), record.value());
        }
      }
      consumer.commitSync();
    }
  }
}
