// A Kafka Streams application with exactly_once_v2 that counts orders by their last digit, through a repartition topic
// and a state store. It writes every intermediate count, so a lost or repeated order shows in its output.
// Several instances run in this process. Whenever their tasks change, it prints a line with a word for each instance:
// its state, its active and standby tasks, and the partitions that it knows an endpoint for, such as RUNNING/3/1/6.
// usage: Digits BOOTSTRAP PREFIX STATE_FOLDER PROTOCOL INSTANCES
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsException;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

public class Digits {
  public static void main(String[] args) throws InterruptedException {
    List<KafkaStreams> instances = new ArrayList<>();
    for (int index = 0; index < Integer.parseInt(args[4]); index++) {
      KafkaStreams instance = create(args[0], args[1], args[2], args[3], index);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> instance.close(
          CloseOptions.timeout(Duration.ofSeconds(60))
              .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP))));
      instances.add(instance);
    }
    instances.forEach(KafkaStreams::start);
    String printed = "";
    while (instances.stream().noneMatch(instance -> instance.state() == KafkaStreams.State.ERROR)) {
      String line = instances.stream().map(Digits::summary).collect(Collectors.joining(" "));
      if (!line.equals(printed)) System.out.println("tasks\t" + line);
      printed = line;
      Thread.sleep(50);
    }
    System.exit(1);
  }

  static KafkaStreams create(String bootstrap, String prefix, String folder, String protocol, int index) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream(prefix + ".orders")
        .groupBy((person, order) -> order.substring(order.length() - 1))
        .count(Materialized.as(Stores.inMemoryKeyValueStore("digits")))
        .toStream()
        .mapValues(count -> Long.toString(count))
        .to(prefix + ".counts");

    Properties all = new Properties();
    all.put("application.id", prefix + ".app");
    all.put("bootstrap.servers", bootstrap);
    all.put("group.protocol", protocol);
    all.put("state.dir", folder + "/" + index);
    // The instances only tell each other this endpoint. Nothing listens on it or connects to it.
    all.put("application.server", "localhost:" + (1 + index));
    all.put("processing.guarantee", "exactly_once_v2");
    all.put("commit.interval.ms", "100");
    all.put("statestore.cache.max.bytes", "0");
    all.put("default.key.serde", Serdes.String().getClass());
    all.put("default.value.serde", Serdes.String().getClass());
    return new KafkaStreams(builder.build(), all);
  }

  static String summary(KafkaStreams instance) {
    try {
      var threads = instance.metadataForLocalThreads();
      return instance.state()
          + "/" + threads.stream().mapToInt(thread -> thread.activeTasks().size()).sum()
          + "/" + threads.stream().mapToInt(thread -> thread.standbyTasks().size()).sum()
          + "/" + instance.metadataForAllStreamsClients().stream().mapToInt(host -> host.topicPartitions().size()).sum();
    } catch (IllegalStateException | StreamsException notRunning) {
      return instance.state().toString();
    }
  }
}
